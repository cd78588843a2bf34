import { replaceInvisible } from '@askee/core/text'
import { describeWorkState, type Messages, type StatusText } from '@askee/dashboard/i18n'
import type { AgentStatus } from '../agent/status.ts'

/** Maximum length of a requester's name in the menu. Error messages may be three times as long. */
const MAX_NAME = 40

/** Describes the agent's status in two lines. */
export function describeStatus(status: AgentStatus, messages: Messages): StatusText {
  const text = messages.tray
  if (status.agent === 'starting') return { say: text.starting, because: text.startingWhy }
  if (status.agent === 'stopped') return { say: text.stopped, because: text.stoppedWhy }
  if (status.agent === 'gone' && status.needsRepair) {
    const { title, cannotStart } = messages.damage
    return { say: title, because: status.why === null ? cannotStart : sanitize(status.why, 10 * MAX_NAME) }
  }
  if (status.agent === 'gone') {
    const next = status.willRestart ? text.restarting : text.goneWhy
    const because = status.why === null ? next : `${next} ${sanitize(status.why, 3 * MAX_NAME)}`
    return { say: text.gone(status.since), because }
  }
  return describeWorkState(status.state, messages, (name) => quoteRequesterName(name, messages))
}

/** A requester's name, sanitized, shortened and quoted. */
export function quoteRequesterName(name: string, messages: Messages): string {
  return messages.quoted(sanitize(name, MAX_NAME))
}

/** Splits a text into rows, because a menu cannot wrap a label. */
export function splitSentences(text: string): string[] {
  return text.split(/(?<=\D\.) (?=\p{Lu}|\p{Pi}|„)|(?<=。) ?(?=.)/u)
}

/** Removes control and bidirectional characters, and truncates the text. */
export function sanitize(text: string, maxLength: number): string {
  const line = replaceInvisible(text, () => ' ')
    .replace(/ +/g, ' ')
    .trim()
  const characters = [...line]
  return characters.length <= maxLength ? line : `${characters.slice(0, maxLength - 1).join('')}…`
}
