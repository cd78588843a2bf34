/** Describes who holds this agent's fragments, and what a recovery depends on. */

import type { FragmentShortage, LastingFragmentView, PersonalityView } from '@askee/client'
import { shortNodeId } from '@askee/core/text'
import { formatCount } from '../../terminal/count.ts'
import { escapeTerminalText } from '../../terminal/output.ts'

type Placement = Pick<PersonalityView['fragments']['own'][number], 'holders' | 'wanted' | 'shortage'>
type Names = LastingFragmentView['names']

function listNodes(nodes: readonly string[], names: Names): string {
  return escapeTerminalText(nodes.map((node) => names?.[node] ?? shortNodeId(node)).join(', '))
}

function explainShortage({ reason, found }: FragmentShortage, holders: number): string {
  return {
    off: 'backups are off',
    'no-consent': 'this computer helps no project now',
    'no-code': 'no recovery code was made yet: askee personality code',
    'nothing-to-store': 'there is nothing to store now',
    'other-computer': 'another computer with this recovery code has a later consent',
    'no-peers': 'no other computer is connected',
    searching: 'still looking for holders',
    'few-computers':
      found === 0
        ? 'no computer was found that could keep it'
        : `only ${formatCount(found, 'computer')} that could keep it ${found === 1 ? 'was' : 'were'} found`,
    declined: `${formatCount(found - holders, 'other computer')} declined or did not answer`,
  }[reason]
}

function formatPlacement(kind: string, { holders, wanted, shortage }: Placement, names: Names): string[] {
  const count = holders.length > wanted ? holders.length : `${holders.length} of ${wanted}`
  return [
    `  ${escapeTerminalText(kind)} is kept by ${count} computers`,
    ...(holders.length > 0 ? [`    ${listNodes(holders, names)}`] : []),
    ...(shortage ? [`    ${explainShortage(shortage, holders.length)}`] : []),
  ]
}

function formatHeld(
  { count, bytes, maxBytes }: LastingFragmentView['others'],
  noun: string,
  place: string,
): string {
  return `  ${formatCount(count, noun)} of others here: ${Math.ceil(bytes / 1024)} KiB of at most ${maxBytes / 1024 ** 2} MiB of ${place}`
}

export function formatFragments({ own, lasting, others }: PersonalityView['fragments']): string[] {
  return [
    ...own.flatMap((placement) => formatPlacement(placement.kind, placement, lasting.names)),
    ...formatPlacement('lasting', lasting, lasting.names),
    formatHeld(others, 'fragment', 'memory'),
    formatHeld(lasting.others, 'lasting fragment', 'disk'),
  ]
}

/** Where the projects and rules are stored, and why not in more places. */
export function describeStorage({ upToDate, holders, names, shortage }: LastingFragmentView): string {
  const reason = shortage ? `: ${explainShortage(shortage, holders.length)}` : ''
  if (!upToDate)
    return `No other computer holds your present projects and rules yet${reason}. Make the code again while you help a project that is online.`
  const stored = `Your projects and rules are stored, encrypted, on ${formatCount(holders.length, 'other computer')}: ${listNodes(holders, names)}.`
  return shortage ? `${stored} There are no more copies${reason}.` : stored
}

export function listCodeWarnings({ dependsOn, oldCode, names }: LastingFragmentView): string[] {
  const { projects = [], holders = [], validIn = [] } = oldCode ?? {}
  return [
    dependsOn &&
      `The recovery code depends on one computer: ${listNodes([dependsOn.node], names)} at ${escapeTerminalText(dependsOn.host)}. It finds your projects and rules only while that project or relay is online.`,
    projects.length > 0 &&
      `The replaced code can still take your place in: ${listNodes(projects, names)}. Askee tells the project once it is online and has your consent.`,
    validIn.length > 0 &&
      `The replaced code stays valid beside the new one in: ${listNodes(validIn, names)}. The project runs Askee 0.7.0 or older, or your membership there is not on this computer. To shut out a thief: askee help volunteers/new-computer#my-recovery-code-was-stolen`,
    holders.length > 0 &&
      `The replaced code may still find a copy at: ${listNodes(holders, names)}. Askee keeps trying to withdraw it.`,
  ].flatMap((warning) => warning || [])
}
