/** What a user must do before an update, as the maintainers signed it. */
import { compareVersions } from '@askee/core'
import { z } from 'zod'

/** The custom field in the targets metadata. Agents up to 0.6.0 ignore it, but would reject a new field of a file. */
export const UPGRADE_FIELD = 'x-askee-upgrade'
export const MAX_NOTES_LENGTH = 2000
const HEADING = 'Before you upgrade'
const POINTER = 'Once it is installed, read the steps of every release since yours: askee help changelog'

export const versionSchema = z.string().regex(/^\d{1,6}(\.\d{1,6}){2}$/)

const upgradeStepsSchema = z.object({ version: versionSchema, text: z.string().max(10_000) })

/** The steps of one release, in plain text. */
export type UpgradeSteps = z.output<typeof upgradeStepsSchema>

export const upgradeSchema = z.object({
  /** The release notes, without what `notesForOldAgents` adds. */
  notes: z.string().max(MAX_NOTES_LENGTH),
  steps: z.array(upgradeStepsSchema).max(1000),
})

/** Returns the steps of the releases after `installed`, oldest first, as plain text. It is empty if there are none. */
export function describeUpgradeSteps(steps: readonly UpgradeSteps[], installed: string): string {
  return steps
    .filter(({ version }) => compareVersions(version, installed) > 0)
    .toSorted((a, b) => compareVersions(a.version, b.version))
    .map(({ version, text }) => `${HEADING} to ${version}:\n${text}`)
    .join('\n\n')
}

/**
 * Agents up to 0.6.0 show only a release's notes. Extends those by as many lines of the newest steps as fit, and by where to
 * find the rest.
 */
export function notesForOldAgents(notes: string, steps: readonly UpgradeSteps[]): string {
  const [newest] = steps.toSorted((a, b) => compareVersions(b.version, a.version))
  if (newest === undefined) return notes
  const join = (lines: readonly string[]): string => `${lines.join('\n')}\n\n${POINTER}`.trim()
  const lines = [notes, '', `${HEADING} to ${newest.version}:`]
  const all = newest.text.split('\n')
  if (join([...lines, ...all]).length <= MAX_NOTES_LENGTH) return join([...lines, ...all])
  const omission = '(More steps follow in the changelog.)'
  for (const line of all) {
    if (join([...lines, line, omission]).length > MAX_NOTES_LENGTH) break
    lines.push(line)
  }
  return join([...lines, omission])
}
