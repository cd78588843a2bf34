import type { VolunteerChoices } from '@askee/client'

/** A storage limit below this gets a warning: hardly any program fits on disk together with its input and its result. */
const MIN_STORAGE_GB = 0.001
/** A memory limit below this gets a warning: the stack and static data of many compiled programs do not fit. */
const MIN_MEMORY_MB = 16
const MIN_TASK_HOURS = 1 / 3600

/** Returns warnings about terms that allow little or no work, or that protect less than the user may expect. */
export function restrictiveTermsWarnings(terms: VolunteerChoices): readonly string[] {
  const { storageGbMax, bandwidthMbpsMax, ramMbMax, maxDurationHours, minReputation = 0, data } = terms
  const notes: string[] = []
  if (storageGbMax !== undefined && storageGbMax < MIN_STORAGE_GB) {
    const what =
      storageGbMax === 0
        ? 'No storage is allowed: nothing can run under these terms.'
        : `${storageGbMax} GB of storage is less than most programs and their results need: perhaps nothing can run under these terms.`
    notes.push(`${what} Set it with --storage-gb; 0.1 is enough for small work.`)
  }
  if (bandwidthMbpsMax === 0) {
    notes.push(
      'No network traffic is allowed: nothing can be fetched, so nothing can run under these terms. Set it with --bandwidth-mbps.',
    )
  }
  if (ramMbMax !== undefined && ramMbMax < MIN_MEMORY_MB) {
    notes.push(
      `${ramMbMax} MiB of memory is less than most programs need. --ram-mb counts MiB: 2 GiB is 2048.`,
    )
  }
  if (maxDurationHours !== undefined && maxDurationHours < MIN_TASK_HOURS) {
    notes.push(
      'A task may run for less than a second, which is too short for most. Set it with --task-hours.',
    )
  }
  if (minReputation > 0) {
    notes.push(
      'These terms require a reputation that the requester earns only by computing for you: until then nothing runs. Ask for an invitation without it.',
    )
  }
  if (data !== undefined && !(data.includes('task') && data.includes('machine'))) {
    notes.push(
      "Whatever --about lists, the requester receives the results and learns this computer's engine, slots and memory.",
    )
  }
  return notes
}
