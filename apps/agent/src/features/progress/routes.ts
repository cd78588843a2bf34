import {
  createClient,
  findJobOfCampaign,
  type jobTaskRoutes,
  packTasks,
  type progressRoutes,
} from '@askee/client'
import type { CampaignSummary } from '@askee/requester'
import type { Uses } from '../../http/components.ts'
import type { RouteHandlers } from '../../http/register-routes.ts'
import { withTransfers } from '../../http/transfer-views.ts'
import { toCampaignOverviewView } from '../../http/views.ts'
import { previewResult } from '../campaigns/archive.ts'
import { createJobTaskReader } from './job-tasks.ts'
import { createProgramErrorFinder } from './program-errors.ts'

export function createProgressHandlers(
  components: Uses<'jobs' | 'requester' | 'throughput' | 'worker'>,
): RouteHandlers<typeof progressRoutes & typeof jobTaskRoutes> {
  const { jobs, requester, worker, throughput, directRoutes } = components
  const findErrors = createProgramErrorFinder(requester)
  const readTasks = createJobTaskReader(
    requester,
    throughput,
    findErrors,
    createClient(directRoutes.transport),
  )
  const pick = (all: readonly CampaignSummary[], ids: readonly string[]): CampaignSummary[] => {
    const byId = new Map<string, CampaignSummary>(all.map((campaign) => [campaign.id, campaign]))
    return ids.flatMap((id) => byId.get(id) ?? [])
  }
  return {
    campaignTasks: ({ params, query }) => {
      const campaign = requester.find(params.id)
      const all = requester.list([campaign])
      const ids = findJobOfCampaign(all, campaign)?.campaigns.map(({ id }) => id)
      return readTasks(pick(all, ids ?? []), query)
    },
    jobTasks: async ({ params, query }) => {
      const { campaigns, names } = await jobs.get(params.id).view()
      return readTasks(pick(requester.list(campaigns), campaigns), query, names)
    },
    campaignProgress: async ({ params }) => {
      const id = requester.find(params.id)
      const errors = await findErrors(await requester.overview(id))
      return { errors, isComplete: true, throughput: throughput.of(id) }
    },
    compactCampaign: async ({ params }) => {
      const overview = withTransfers(
        await requester.overview(requester.find(params.id)),
        requester.transfers(),
      )
      const { credit: _credit, accused: _accused, ...campaign } = toCampaignOverviewView(overview)
      return { ...campaign, tasks: packTasks(overview.tasks) }
    },
    resultPreview: ({ params, query }) => previewResult(requester, requester.find(params.id), query.task),
    runningProgress: () => worker.progress(),
  }
}
