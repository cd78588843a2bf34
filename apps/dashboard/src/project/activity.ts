import type { ConsentHistoryEntryView } from '@askee/client'

/**
 * Counts the new campaigns on each of the last `days` days. A campaign is new on the day when this computer first
 * worked for it.
 * @param entries the consent history, oldest first
 * @returns one count for each day, oldest first
 */
export function countCampaignsByDay(
  entries: readonly Pick<ConsentHistoryEntryView, 'act' | 'at' | 'content'>[],
  now: number,
  days: number,
): { at: number; campaigns: number }[] {
  const seen = new Set<unknown>()
  const counts = new Map<string, number>()
  for (const { act, at, content } of entries) {
    if (act !== 'used' || seen.has(content.campaign)) continue
    seen.add(content.campaign)
    const day = new Date(at).toDateString()
    counts.set(day, (counts.get(day) ?? 0) + 1)
  }
  return Array.from({ length: days }, (_, i) => {
    const date = new Date(now)
    date.setDate(date.getDate() - (days - 1 - i))
    return { at: date.getTime(), campaigns: counts.get(date.toDateString()) ?? 0 }
  })
}
