/** The window's English texts for the agent's codes, which the command prints too. They need no message formatter. */
import type { AlarmView, ContentGroupView, ReasonCode, StateReasonView } from '@askee/client'
import { shortNodeId } from '@askee/core/text'
import { type AlarmText, selectAlarmTexts } from './alarm-text.ts'
import alarms from './en/alarms.json' with { type: 'json' }
import researcher from './en/researcher.json' with { type: 'json' }
import status from './en/status.json' with { type: 'json' }
import volunteer from './en/volunteer.json' with { type: 'json' }

const REASONS: Readonly<Record<ReasonCode, string>> = status.reasons
const { why } = status

/** Returns the entry for a code, which a newer agent may have added. */
export function findByCode(texts: Readonly<Record<string, string>>, code: string): string | undefined {
  return Object.hasOwn(texts, code) ? texts[code] : undefined
}

function fill(message: string, values: Readonly<Record<string, unknown>>): string {
  return message.replace(/\{(\w+)\}/g, (_, name: string) => String(values[name]))
}

function explain(texts: Readonly<Record<string, string>>, code: string): string {
  return findByCode(texts, code) ?? fill(why.unknown, { code })
}

/** Says why this computer works or waits. */
export function explainReason(code: string): string {
  return explain(REASONS, code)
}

/** Compares a reason's measured value with its threshold. The result is empty if there is nothing to compare. */
export function explainMeasurement({ code, measured, threshold }: StateReasonView): string {
  if (measured === null) return ''
  if (code === 'rules/program') return fill(why.program, { now: measured })
  if (threshold === null) return ''
  return fill(findByCode(why.measured, code) ?? why.compared, { now: measured, needed: threshold })
}

export function explainRuleWarning(code: string): string {
  return explain(volunteer.rules.contradictions, code)
}

/** Names a kind of content that a record publishes. */
export function nameRecordContent(kind: ContentGroupView['kind']): string {
  return researcher.record.kinds[kind][0] ?? kind
}

/** Says why a volunteer entered its zone. */
export function explainZoneChange(cause: string): string {
  return explain(researcher.trust.causes, cause)
}

/** Describes an alarm. The title holds the computer's untrusted name, so escape it for a terminal. */
export function describeAlarm({ kind, node, name }: AlarmView): AlarmText {
  const texts = selectAlarmTexts(alarms.alarms.kinds, kind)
  const shown = name === null ? `computer ${shortNodeId(node)}` : JSON.stringify(name)
  return { ...texts, title: fill(texts.title, { name: shown }) }
}
