/** Serves the job engine to clients in other languages. */
import {
  createClient,
  explainMove,
  type Phrase,
  qualifyConfidence,
  type runRoutes,
  selectJobs,
} from '@askee/client'
import { AskeeError } from '@askee/core'
import type { Runs } from '@askee/jobs'
import type { Uses } from '../../http/components.ts'
import type { RouteHandlers } from '../../http/register-routes.ts'

export function createRunHandlers(
  { requester, mesh, paths, directRoutes }: Uses<'mesh' | 'requester'>,
  readBlock: (digest: string) => Promise<Uint8Array>,
): RouteHandlers<typeof runRoutes> {
  const client = createClient(directRoutes.transport)
  // A volunteer's agent never needs this package.
  const loadEngine = () =>
    import('@askee/jobs').catch((error: unknown) => {
      const move = explainMove(paths.directory)
      throw move === undefined ? error : new AskeeError('job/moved', move)
    })
  let runs: Runs | undefined
  const openRuns = async (): Promise<Runs> => {
    const engine = await loadEngine()
    runs ??= new engine.Runs(client, requester, readBlock)
    return runs
  }
  const findRunning = async (name: string) => {
    const id = requester.find(name)
    return (await client.campaigns('running')).find((one) => one.id === id)
  }

  return {
    planRun: async ({ body }) => {
      const plan = await (await loadEngine()).planRun(client, body)
      const move = explainMove(paths.directory)
      return { ...plan, peers: mesh.peers().length, notes: move === undefined ? [] : [[move]] }
    },
    joinRun: async ({ body }) => (await openRuns()).join(body),
    submitRun: async ({ body }) => (await openRuns()).submit(body),
    findRun: async ({ query }) => {
      const notes: Phrase[] = []
      const jobs = selectJobs(await client.campaigns(), [query.job], 'none', (text) => notes.push([text]))
      const campaigns = (jobs[0]?.campaigns ?? []).map(({ id, job = {}, tasks }) => {
        const names = requester.taskNames(requester.find(id))
        return {
          id,
          job,
          names: names?.slice() ?? Array.from({ length: tasks }, (_, index) => String(index)),
        }
      })
      const { arrangeTasks, nameTasks } = await loadEngine()
      const parts = campaigns.map(({ id, names }) => ({
        ...nameTasks({ id, tasks: names.length }, names),
        rows: requester.taskRows(requester.find(id)),
      }))
      return { campaigns, order: arrangeTasks(parts).tasks.map(({ name }) => name), notes }
    },
    runReport: async ({ params, query }) =>
      (await loadEngine()).reportToWaitingUser(client, await findRunning(params.id), query),
    runNotices: async ({ params, query }) => {
      const [{ listWaitNotices }, campaign] = await Promise.all([loadEngine(), findRunning(params.id)])
      return { notices: campaign ? await listWaitNotices(client, campaign, query.idleMs) : [] }
    },
    runConfidence: async ({ params, query: { doubt } }) => {
      const confidence = await (await loadEngine()).loadJobConfidence(client, requester.find(params.id))
      const outcome = { hasWarnings: doubt === 'warnings', hasSuccess: doubt !== 'no-success' }
      return { confidence: confidence ? qualifyConfidence(confidence, outcome) : null }
    },
    // Every supported peer accepts large outputs. Clients of 0.7.0 still ask.
    peerFeatures: async () => ({ largeOutputs: true }),
  }
}
