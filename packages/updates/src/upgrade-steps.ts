/** What a user must do before an update, as the maintainers signed it. */
import { compareVersions } from '@askee/core'
import { z } from 'zod'

/** The custom field in the targets metadata. A file's own fields are strict, so it cannot be among those. */
export const UPGRADE_FIELD = 'x-askee-upgrade'
export const MAX_NOTES_LENGTH = 2000
const HEADING = 'Before you upgrade'
const POINTER = 'Once it is installed, read the steps of every release since yours: askee help changelog'

export const versionSchema = z.string().regex(/^\d{1,6}(\.\d{1,6}){2}$/)

const upgradeStepsSchema = z.object({ version: versionSchema, text: z.string().max(10_000) })

/** The steps of one release, in plain text. */
export type UpgradeSteps = z.output<typeof upgradeStepsSchema>

export const upgradeSchema = z.object({
  /** The release notes, without what `withChangelogPointer` adds. */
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

/** Returns the notes of a release's files, which an agent shows if it cannot read the steps. */
export function withChangelogPointer(notes: string): string {
  return `${notes.slice(0, MAX_NOTES_LENGTH - POINTER.length - 2)}\n\n${POINTER}`.trim()
}
