import { homedir } from 'node:os'
import { Readable } from 'node:stream'
import { findJobOfCampaign, type QueuedJob, recordRoutes } from '@askee/client'
import { defineFeature } from '../../runtime/feature.ts'
import { AGENT_VERSION } from '../../version.ts'
import { readJobParts } from '../campaigns/archive.ts'
import { computeFeature } from '../compute/feature.ts'

/** A volunteer's agent never needs this package. */
const loadRecordPackage = () => import('@askee/record')

/** Exports a job as a record that anybody can verify. */
export const recordsFeature = defineFeature({
  needs: [computeFeature],
  routes: recordRoutes,
  handlers({ requester, identity, clock, timers }) {
    const components = () => ({ requester, identity, clock, timers, version: AGENT_VERSION, home: homedir() })
    const jobOf = async (id: string): Promise<QueuedJob> => {
      const { assertNoneRejected } = await import('@askee/jobs/archive')
      const campaign = requester.find(id)
      for (const part of await readJobParts(requester, campaign)) assertNoneRejected(part)
      return findJobOfCampaign(requester.list([campaign]), campaign) as QueuedJob
    }
    return {
      async jobRecord({ params, body }, reply) {
        const { writeRecord } = await loadRecordPackage()
        const chunks = await writeRecord(components(), await jobOf(params.id), {
          ...body,
        })
        return reply.type('application/zip').send(Readable.from(chunks, { objectMode: false }))
      },
      async jobRecordListing({ params, body, signal }) {
        const options = { ...body, signal }
        const { listRecord } = await loadRecordPackage()
        return listRecord(components(), await jobOf(params.id), options)
      },
    }
  },
})
