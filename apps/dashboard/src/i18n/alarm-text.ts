import type { AlarmKind, AlarmView } from '@askee/client'
import { shortNodeId } from '@askee/core/text'
import type { AlarmsMessages } from './types/alarms.ts'

export interface AlarmText {
  /** Names the computer. No other text contains its name. */
  readonly title: string
  /** What happened, and what Askee has done. */
  readonly text: string
  /** The labels of the two answers. They are empty if the alarm takes none. */
  readonly real: string
  readonly false: string
  /** What the user should do if the alarm is real. */
  readonly next: string
}

/** Returns the texts of a kind of alarm, which a newer agent may have added. */
export function selectAlarmTexts<Kinds extends Record<AlarmKind | 'unknown', unknown>>(
  kinds: Kinds,
  kind: string,
): Kinds[AlarmKind | 'unknown'] {
  return kinds[Object.keys(kinds).includes(kind) ? (kind as AlarmKind) : 'unknown']
}

/**
 * Describes an alarm, for both the window and the tray. The title includes the end of the node's ID, because names need not
 * be unique.
 * @param quote formats the computer's unverified name
 */
export function describeAlarm(
  { kind, node, name }: AlarmView,
  { alarms }: AlarmsMessages,
  quote: (name: string) => string,
): AlarmText {
  const { title, ...texts } = selectAlarmTexts(alarms.kinds, kind)
  const shown = name === null ? shortNodeId(node) : `${quote(name)} (${shortNodeId(node)})`
  return { ...texts, title: typeof title === 'string' ? title : title(shown) }
}
