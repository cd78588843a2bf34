import type { CampaignId, TaskId } from '@askee/core'

export function taskIdOf(campaign: CampaignId, index: number): TaskId {
  return `${campaign}/${index}` as TaskId
}
