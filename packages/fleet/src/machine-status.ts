import type { Milliseconds, Timestamp } from '@askee/core'
import type { FleetAlert, FleetPolicy, MachineReport } from './documents.ts'
import type { FleetMachine } from './folder.ts'

/** After this time, which is three missed check-ins, a report no longer describes the present. */
const STALE_AFTER: Milliseconds = 200_000
/** The states of machines that are no longer members. */
const FORMER_STATES = ['removed', 'left', 'cloned']

export interface MachineStatus extends FleetMachine {
  /** The reported work state if it is recent. Otherwise `offline`, `removed`, `left` or `cloned`. */
  readonly state: string
  /** Each way in which the machine departs from the current policy. */
  readonly departures: readonly string[]
}

/** Derives a machine's present state from its last report. */
export function assessMachine(
  machine: FleetMachine,
  policy: FleetPolicy | undefined,
  now: Timestamp,
  alert?: FleetAlert,
): MachineStatus {
  const { seen, report, copy, removed } = machine
  const reported = removed ? 'removed' : (report?.state ?? 'offline')
  if (report === null || FORMER_STATES.includes(reported))
    return { ...machine, state: reported, departures: [] }
  const departures = [...report.problems]
  if (policy !== undefined && !hasApplied(report, policy))
    departures.push(`It has not received policy ${policy.number}.`)
  if (report.alertAt === undefined) {
    if (alert?.action === 'enter')
      departures.push('Its version ignores alerts. At the computer: askee keys paranoid enter --reason TEXT')
  } else if (alert !== undefined && report.alertAt !== alert.at)
    departures.push(`It has not received the alert to ${alert.action} paranoid mode.`)
  if (copy !== undefined && now - copy.at < STALE_AFTER) {
    departures.push(
      `Copies of it recently ran on ${copy.hosts.toSorted().join(' and ')}. They become separate computers if their agents have a valid code in --fleet-code-file, and no rules, consents or work of their own.`,
    )
  }
  return { ...machine, state: now - (seen ?? 0) < STALE_AFTER ? reported : 'offline', departures }
}

export function hasApplied(report: MachineReport, { number, at }: FleetPolicy): boolean {
  return report.policy === number && (report.policyAt ?? at) === at
}

/**
 * Returns the host name of another process that has reported with the same key since this one first did. A restarted, renamed or
 * restored machine is no copy, because its processes do not overlap.
 * @param previous the machine with its previous report
 */
export function findRunningCopy(
  previous: FleetMachine,
  { process }: MachineReport,
  now: Timestamp,
): string | undefined {
  const { seen, report } = previous
  if (seen === null || process === undefined || process.reportingForMs === null) return undefined
  // That process has just become a new node.
  if (report?.state === 'cloned') return undefined
  return report?.process?.id !== process.id && seen > now - process.reportingForMs ? report?.host : undefined
}
