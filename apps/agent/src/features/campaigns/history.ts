import type { historyRoutes } from '@askee/client'
import { AskeeError, type NodeId } from '@askee/core'
import type { CampaignSummary, Requester } from '@askee/requester'
import type { RouteHandlers } from '../../http/register-routes.ts'

type Names = ReadonlyMap<NodeId | null, string | undefined>

export function createHistoryHandlers(requester: Requester): RouteHandlers<typeof historyRoutes> {
  const findCampaign = (prefix: string): { campaign: CampaignSummary; all: readonly CampaignSummary[] } => {
    const id = requester.find(prefix)
    const all = requester.list([id])
    return { campaign: all.find((one) => one.id === id) as CampaignSummary, all }
  }
  const readNames = (): Names =>
    new Map(requester.admission.members().map(({ node, label, name }) => [node, label ?? name]))

  return {
    taskStory: ({ params, query: { task } }) => {
      const { campaign } = findCampaign(params.id)
      if (task >= campaign.tasks) throw new AskeeError('compute/unknown-task', `the job has no task ${task}`)
      const story = requester.history.story(campaign, task)
      return { ...story, names: selectNames(readNames(), story.events) }
    },
    jobTimeline: ({ params, query }) => {
      const { campaign, all } = findCampaign(params.id)
      const [names, text] = [readNames(), query.search.trim().toLowerCase()]
      const timeline = requester.history.timeline(
        all.filter((one) => jobIdOf(one) === jobIdOf(campaign)),
        {
          ...query,
          matches: (node) => [node, names.get(node)].some((one) => one?.toLowerCase().includes(text)),
        },
      )
      return { ...timeline, names: selectNames(names, timeline.machines) }
    },
  }
}

function jobIdOf({ id, job }: CampaignSummary): string {
  return job?.id ?? id
}

function selectNames(names: Names, listed: readonly { node: NodeId | null }[]): Record<string, string> {
  return Object.fromEntries(listed.flatMap(({ node }) => (names.get(node) ? [[node, names.get(node)]] : [])))
}
