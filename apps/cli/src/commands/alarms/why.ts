import type { ControlClient, WorkStateView } from '@askee/client'
import { makeCommandsPasteable } from '../../terminal/hints.ts'
import { type JsonOption, printResult } from '../../terminal/output.ts'
import { formatExpiries, listExpiries } from '../agent/expiries.ts'
import { explainFleetAlert, formatAlarms, listAlarms } from './format.ts'

/** Prints the work state, followed by the reason for a fleet's alert, the open alarms and the expiries. */
export async function explainWithAlarms(
  client: ControlClient,
  options: JsonOption,
  formatState: (state: WorkStateView) => string[],
): Promise<void> {
  const state = await client.state()
  const alarms = await listAlarms(client)
  const expiries = await listExpiries(client)
  // During an alert the operator's reason replaces the advice to leave paranoid mode.
  const reasons = state.reasons.filter(({ code }) => code !== 'stop/paranoid')
  const alert = reasons.length < state.reasons.length ? await explainFleetAlert(client) : undefined
  const lines =
    alert === undefined ? formatState(state) : formatState({ ...state, reasons }).toSpliced(1, 0, alert)
  printResult(
    options,
    { ...state, alarms, expiries },
    [makeCommandsPasteable([...lines, ...formatAlarms(alarms)].join('\n')), ...formatExpiries(expiries)].join(
      '\n',
    ),
  )
}
