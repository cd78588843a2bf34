/** Describes what a record publishes, in the words of the window. */
import type { ContentGroupView } from '@askee/client'
import { escapeTerminalText, formatDataSize } from '@askee/core/text'
import { nameRecordContent } from '@askee/dashboard/english'

const DEFAULT_MAX_NAMES = 10
/** Packages and variables are sent without being named, so the author sees them all. The runtime has nothing of the author's. */
const MAX_NAMES: Partial<Record<ContentGroupView['kind'], number>> = {
  packages: Number.POSITIVE_INFINITY,
  variables: Number.POSITIVE_INFINITY,
  runtime: 0,
}
const SIZE_WIDTH = '99.9 MB'.length

/** @param maxNames how many names to show of each kind */
export function describeContents(contents: readonly ContentGroupView[], maxNames?: number): string {
  return contents.map((group) => describeGroup(group, maxNames)).join('\n')
}

/** Whether {@link describeContents} cuts a list short by default. */
export function omitsNames(contents: readonly ContentGroupView[]): boolean {
  return contents.some((group) => countOmitted(group, nameLimit(group)) > 0)
}

function describeGroup(group: ContentGroupView, maxNames = nameLimit(group)): string {
  const { kind, count, bytes, entries } = group
  // A volunteer's name has no size worth showing.
  const sizeOf = (size: number): string => (kind === 'volunteers' ? '' : formatDataSize(size))
  const rows = entries.slice(0, maxNames).map(({ name, version, bytes: size }) => {
    const label = escapeTerminalText(version ? `${name} ${version}` : name)
    return `  ${sizeOf(size).padStart(SIZE_WIDTH)}  ${label}`
  })
  const omitted = countOmitted(group, maxNames)
  if (omitted > 0) rows.push(`  ${''.padStart(SIZE_WIDTH)}  … and ${omitted} more`)
  const total = kind === 'volunteers' ? '' : ` (${formatDataSize(bytes)})`
  return [`${nameRecordContent(kind)}: ${count}${total}`, ...rows].join('\n')
}

function nameLimit({ kind }: ContentGroupView): number {
  return MAX_NAMES[kind] ?? DEFAULT_MAX_NAMES
}

/** A kind without any listed name is summed up by its heading. */
function countOmitted({ count, entries }: ContentGroupView, maxNames: number): number {
  const listed = Math.min(entries.length, maxNames)
  return listed === 0 ? 0 : count - listed
}
