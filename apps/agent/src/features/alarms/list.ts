import { ALARM_KINDS, type AlarmAnswer, type AlarmView } from '@askee/client'
import { AskeeError } from '@askee/core'
import type { NameLookup } from './names.ts'
import type { Alarm, AlarmSource } from './sources.ts'

/** The open alarms of all features. It stores nothing. */
export interface AlarmList {
  /** The most urgent kind first, and within a kind the oldest. */
  list(): AlarmView[]
  /** @throws AskeeError `alarms/unknown`, `alarms/no-answer` */
  answer(id: string, answer: AlarmAnswer): Promise<void>
}

export function createAlarmList(sources: Iterable<AlarmSource>, namesOf: NameLookup): AlarmList {
  const collect = (): Alarm[] => [...sources].flatMap((source) => source())
  return {
    list() {
      const alarms = collect().sort((a, b) => rankOf(a) - rankOf(b) || a.at - b.at)
      const names = namesOf(alarms.map(({ node }) => node))
      return alarms.map((alarm) => ({
        id: idOf(alarm),
        kind: alarm.kind,
        node: alarm.node,
        name: names.get(alarm.node) ?? null,
        at: alarm.at,
        details: [...alarm.details],
        answers: alarm.answer === undefined ? [] : ['real', 'false'],
      }))
    },
    async answer(id, answer) {
      const alarm = collect().find((one) => idOf(one) === id)
      if (alarm === undefined)
        throw new AskeeError('alarms/unknown', `no alarm ${id} is open. List them with: askee alarms`)
      if (alarm.answer === undefined)
        throw new AskeeError('alarms/no-answer', `the alarm ${id} takes no answer: it ends with its cause`)
      await alarm.answer(answer)
    },
  }
}

function idOf({ kind, node }: Alarm): string {
  return `${kind}-${node}`
}

function rankOf({ kind }: Alarm): number {
  return ALARM_KINDS.indexOf(kind)
}
