import { homedir } from 'node:os'
import { Readable } from 'node:stream'
import { findJobOfCampaign, type QueuedJob, recordRoutes } from '@askee/client'
import { defineFeature } from '../../runtime/feature.ts'
import { AGENT_VERSION } from '../../version.ts'
import { computeFeature } from '../compute/feature.ts'

/** A volunteer's agent never needs this package. */
const loadRecordPackage = () => import('@askee/record')

/** Exports a job as a record that anybody can verify. */
export const recordsFeature = defineFeature({
  needs: [computeFeature],
  routes: recordRoutes,
  handlers({ requester, identity, clock, timers }) {
    const components = () => ({ requester, identity, clock, timers, version: AGENT_VERSION, home: homedir() })
    const jobOf = (id: string) =>
      findJobOfCampaign(requester.list([requester.find(id)]), requester.find(id)) as QueuedJob
    return {
      async jobRecord({ params, body }, reply) {
        const { writeRecord } = await loadRecordPackage()
        const chunks = await writeRecord(components(), jobOf(params.id), {
          ...body,
        })
        return reply.type('application/zip').send(Readable.from(chunks, { objectMode: false }))
      },
      async jobRecordListing({ params, body, signal }) {
        const options = { ...body, signal }
        const { listRecord } = await loadRecordPackage()
        return listRecord(components(), jobOf(params.id), options)
      },
    }
  },
})
