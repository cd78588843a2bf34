import type { AlarmView } from '@askee/client'
import { describeAlarm, type Messages } from '@askee/dashboard/i18n'
import type { TrayItem } from './items.ts'
import { quoteRequesterName, splitSentences } from './status-text.ts'

/** How many alarms the menu shows. The window shows more. */
const MAX_ALARMS = 2

export function describeTrayAlarm(alarm: AlarmView, messages: Messages): ReturnType<typeof describeAlarm> {
  return describeAlarm(alarm, messages, (name) => quoteRequesterName(name, messages))
}

/** The title of the only alarm, or else the number of alarms. */
export function summarizeAlarms(alarms: readonly AlarmView[], messages: Messages): string {
  const [first] = alarms
  return first !== undefined && alarms.length === 1
    ? describeTrayAlarm(first, messages).title
    : messages.alarms.say(alarms.length)
}

/** The rows that explain the most urgent alarms, each followed by its answers. The first row, which the keyboard selects, is harmless. */
export function listAlarmItems(alarms: readonly AlarmView[], messages: Messages): TrayItem[] {
  const { noticed, more, show } = messages.alarms
  const rows = alarms.slice(0, MAX_ALARMS).flatMap((alarm): TrayItem[] => {
    const text = describeTrayAlarm(alarm, messages)
    const lines = [
      alarms.length > 1 ? text.title : '',
      noticed(alarm.at),
      ...splitSentences(text.text),
      ...splitSentences(text.next),
    ]
    return [
      { type: 'line' },
      ...lines.filter(Boolean).map((label) => ({ type: 'text', label }) as const),
      ...alarm.answers.map(
        (answer) =>
          ({ type: 'act', label: text[answer], act: { type: 'answer', alarm: alarm.id, answer } }) as const,
      ),
    ]
  })
  if (alarms.length > MAX_ALARMS) rows.push({ type: 'text', label: more(alarms.length - MAX_ALARMS) })
  return [{ type: 'act', label: show, act: { type: 'open', screen: 'now' } }, ...rows]
}
