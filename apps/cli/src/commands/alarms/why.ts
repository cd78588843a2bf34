import type { ControlClient, WorkStateView } from '@askee/client'
import { makeCommandsPasteable } from '../../terminal/hints.ts'
import { type JsonOption, printResult } from '../../terminal/output.ts'
import { formatExpiries } from '../agent/expiries.ts'
import { LISTED_EXPIRY } from '../volunteer/reasons.ts'
import { explainFleetAlert, formatAlarms } from './format.ts'

/** Prints the work state, followed by the reason for a fleet's alert, the open alarms and the expiries. */
export async function explainWithAlarms(
  client: ControlClient,
  options: JsonOption,
  formatState: (state: WorkStateView) => string[],
): Promise<void> {
  const state = await client.state()
  const alarms = await client.alarms()
  const expiries = await client.expiries()
  const isListed = expiries.some(({ kind, hasExpired }) => kind === 'consent' && hasExpired)
  const all = state.reasons.map((one) =>
    isListed && one.code === 'consent/expired' ? { ...one, code: LISTED_EXPIRY } : one,
  )
  // During an alert the operator's reason replaces the advice to leave paranoid mode.
  const reasons = all.filter(({ code }) => code !== 'stop/paranoid')
  const alert = reasons.length < all.length ? await explainFleetAlert(client) : undefined
  const lines =
    alert === undefined
      ? formatState({ ...state, reasons: all })
      : formatState({ ...state, reasons }).toSpliced(1, 0, alert)
  printResult(
    options,
    { ...state, alarms, expiries },
    [makeCommandsPasteable([...lines, ...formatAlarms(alarms)].join('\n')), ...formatExpiries(expiries)].join(
      '\n',
    ),
  )
}
