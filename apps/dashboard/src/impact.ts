import type { HistoryEntryView } from '@askee/client'

/**
 * How many campaigns this computer began to work for on each of the last days, oldest day first.
 * @param entries oldest first. A campaign has one for its first task, and more for later ones.
 */
export function campaignsByDay(
  entries: readonly Pick<HistoryEntryView, 'act' | 'at' | 'content'>[],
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
