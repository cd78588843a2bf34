import { homedir } from 'node:os'
import { Readable } from 'node:stream'
import { findJobOfCampaign, type QueuedJob, recordRoutes } from '@askee/client'
import { defineFeature } from '../../runtime/feature.ts'
import { AGENT_VERSION } from '../../version.ts'
import { computeFeature } from '../compute/feature.ts'

/** Exports a job as a record that anybody can verify. */
export const recordsFeature = defineFeature({
  needs: [computeFeature],
  routes: recordRoutes,
  handlers: ({ requester, identity, clock, timers }) => ({
    async jobRecord({ params, body }, reply) {
      // A volunteer's agent never needs this package.
      const { writeRecord } = await import('@askee/record')
      const job = findJobOfCampaign(requester.list(), requester.find(params.id)) as QueuedJob
      const components = { requester, identity, clock, timers, version: AGENT_VERSION, home: homedir() }
      const chunks = await writeRecord(components, job, body)
      return reply.type('application/zip').send(Readable.from(chunks, { objectMode: false }))
    },
  }),
})
