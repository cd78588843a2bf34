import { type CampaignId, getOrInsert, type NodeId, type Timestamp } from '@askee/core'
import type { StoryEvent, StoryStep } from '../api.ts'
import { type LogEntry, ONGOING } from './event-log.ts'

export function isComputing({ type }: StoryStep): boolean {
  return type === 'computing' || type === 'audit'
}

/** @param entries those of one task, and those of its campaign that belong to no task */
export function buildStory(entries: readonly LogEntry[], now: Timestamp): StoryEvent[] {
  const own = Map.groupBy(
    entries.filter(({ task }) => task !== null),
    ({ node }) => node,
  )
  const isRelevant = (entry: LogEntry): boolean =>
    entry.task !== null ||
    (isDownload(entry) && (own.get(entry.node) ?? []).some((one) => overlaps(one, entry)))
  return startAfterDownloads(entries.filter(isRelevant))
    .sort((a, b) => a.at - b.at)
    .map(({ at, node, step, until }) => ({
      at,
      node,
      ...step,
      ...(until !== null && { durationMs: Math.max(0, Math.min(until, now) - at) }),
      ...(until === ONGOING && { isOngoing: true }),
    }))
}

/** A lease counts as running while its node downloads the data for it. Returns the entries without that time in computations. */
export function startAfterDownloads(entries: readonly LogEntry[]): LogEntry[] {
  const downloads = new Map<CampaignId, Map<NodeId | null, Map<number | null, LogEntry[]>>>()
  for (const entry of entries.filter(isDownload)) {
    const ofCampaign = getOrInsert(downloads, entry.campaign, () => new Map())
    const ofNode = getOrInsert(ofCampaign, entry.node, () => new Map())
    getOrInsert(ofNode, entry.task, (): LogEntry[] => []).push(entry)
  }
  const delayed: LogEntry[] = []
  const others = entries.filter((entry) => {
    if (!isComputing(entry.step)) return true
    let start: Timestamp | undefined
    for (const task of [entry.task, null]) {
      const last = findLastBefore(
        downloads.get(entry.campaign)?.get(entry.node)?.get(task) ?? [],
        endOf(entry),
      )
      if (last && overlaps(entry, last)) start = Math.max(start ?? 0, endOf(last))
    }
    if (start !== undefined && start < endOf(entry)) delayed.push({ ...entry, at: start })
    return start === undefined
  })
  return [...others, ...delayed]
}

/** Finds, by binary search, the last entry that begins before `time`. */
function findLastBefore(entries: readonly LogEntry[], time: Timestamp): LogEntry | undefined {
  let [low, high] = [0, entries.length]
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((entries[middle] as LogEntry).at < time) low = middle + 1
    else high = middle
  }
  return entries[low - 1]
}

function isDownload({ step }: LogEntry): boolean {
  return step.type === 'transfer' && step.kind !== 'result' && step.kind !== 'checkpoint'
}

function endOf({ at, until }: LogEntry): Timestamp {
  return until ?? at
}

function overlaps(a: LogEntry, b: LogEntry): boolean {
  return a.at <= endOf(b) && b.at <= endOf(a)
}
