import type { AlarmAnswer, AlarmView } from '@askee/client'
import { AskeeError } from '@askee/core'
import { Command } from 'commander'
import { makeCommandsPasteable } from '../../terminal/hints.ts'
import { printResult } from '../../terminal/output.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'
import { formatAlarms, formatOutcome, shortAlarmId } from './format.ts'

export function createAlarmsCommand(): Command {
  return new Command('alarms')
    .description('list the open alarms, such as a suspected impostor, and answer them')
    .addCommand(createListCommand(), { isDefault: true })
    .addCommand(createAnswerCommand('real', 'confirm an alarm; askee alarms shows what that does'))
    .addCommand(createAnswerCommand('false', 'dismiss an alarm as false, after you have checked its cause'))
}

function createListCommand(): Command {
  return createClientCommand('list')
    .description('list the open alarms, the most urgent first')
    .action(async (options: ClientOptions) => {
      const alarms = await createClient(options).alarms()
      const lines = alarms.map((alarm) => formatAlarms([alarm]).join('\n'))
      printResult(options, alarms, makeCommandsPasteable(lines.join('\n\n') || 'No alarm is open.'))
    })
}

function createAnswerCommand(answer: AlarmAnswer, description: string): Command {
  return createClientCommand(answer)
    .description(description)
    .argument('<alarm>', 'its id, from askee alarms')
    .action(async (id: string, options: ClientOptions) => {
      const client = createClient(options)
      const alarm = findAlarm(await client.alarms(), id)
      const remaining = await client.answerAlarm(alarm.id, { answer })
      const lines = formatOutcome(alarm, answer, remaining)
      printResult(options, remaining, makeCommandsPasteable(lines.join('\n')))
    })
}

/** @throws AskeeError `alarms/unknown` */
function findAlarm(alarms: readonly AlarmView[], id: string): AlarmView {
  const [found, other] = alarms.filter((alarm) => id === alarm.id || id === shortAlarmId(alarm))
  if (found !== undefined && other === undefined) return found
  throw new AskeeError(
    'alarms/unknown',
    found === undefined
      ? `no alarm ${id} is open. List them with: askee alarms`
      : `${id} matches several alarms. Give a whole id from: askee alarms --json`,
  )
}
