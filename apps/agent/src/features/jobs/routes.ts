import { Readable } from 'node:stream'
import type { jobRoutes } from '@askee/client'
import type { Uses } from '../../http/components.ts'
import type { RouteHandlers } from '../../http/register-routes.ts'
import { archiveResults, tabulateResults } from '../campaigns/archive.ts'

export function createJobHandlers({ jobs }: Uses<'jobs'>): RouteHandlers<typeof jobRoutes> {
  return {
    createJob: async () => ({ id: await jobs.create() }),
    jobs: () => jobs.list(),
    job: ({ params }) => jobs.get(params.id).view(),
    addJobFile: async ({ params, query, body }) => {
      // An empty file has no body.
      await jobs.get(params.id).addFile(query.role, query.path, body ?? Readable.from([]))
    },
    clearJobFiles: async ({ params, body }) => void (await jobs.get(params.id).clear(body.role)),
    tryJob: ({ params, body, signal }) => jobs.get(params.id).try(body.args, signal),
    startJob: async ({ params, body }) => void (await jobs.get(params.id).start(body)),
    retryJob: async ({ params }) => void (await jobs.get(params.id).restart({ retryFailed: true })),
    changeJobVerification: async ({ params, body }) => void (await jobs.get(params.id).restart({}, body)),
    replaceJobInput: async ({ params, query, body }) =>
      void (await jobs.get(params.id).replaceInput(query.task, body ?? Readable.from([]))),
    copyJob: async ({ params }) => {
      const { folder } = jobs.get(params.id)
      const id = await jobs.create()
      await folder.copyTo(jobs.get(id).folder)
      return { id }
    },
    stopJob: async ({ params }) => void (await jobs.get(params.id).stop()),
    deleteJob: async ({ params }) => void (await jobs.delete(params.id)),
    jobResults: async ({ params }) => archiveResults(await jobs.get(params.id).parts()),
    jobTable: async ({ params }) => tabulateResults(await jobs.get(params.id).parts()),
  }
}
