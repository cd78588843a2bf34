import { packTasks, type progressRoutes } from '@askee/client'
import type { Uses } from '../../http/components.ts'
import type { RouteHandlers } from '../../http/register-routes.ts'
import { withTransfers } from '../../http/transfer-views.ts'
import { toCampaignOverviewView } from '../../http/views.ts'
import { previewResult } from '../campaigns/archive.ts'
import { createProgramErrorFinder } from './program-errors.ts'

export function createProgressHandlers(
  components: Uses<'requester' | 'throughput' | 'worker'>,
): RouteHandlers<typeof progressRoutes> {
  const { requester, worker, throughput } = components
  const findErrors = createProgramErrorFinder(requester)
  return {
    campaignProgress: async ({ params }) => {
      const id = requester.find(params.id)
      return { ...(await findErrors(id)), throughput: throughput.of(id) }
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
