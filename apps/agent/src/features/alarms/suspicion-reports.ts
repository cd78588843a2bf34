import { decode, type Mesh, type Milliseconds, type NodeId, type Startable } from '@askee/core'
import { formatCount } from '@askee/core/text'
import { DAY } from '@askee/core/units'
import type { NodeContext } from '@askee/data-directory'
import { isNodeId } from '@askee/keys'
import type { Requester } from '@askee/requester'
import { z } from 'zod'
import { openDisposableStateFile } from '../../runtime/state-files.ts'
import type { VolunteerRoster } from '../volunteers/roster.ts'
import type { AlarmSource } from './sources.ts'
import { SUSPICION_LIMITS, SUSPICION_PROTOCOL, suspicionSchema } from './suspicion-protocol.ts'

/** The minimum interval between two alarms that one volunteer causes. */
const COOLDOWN: Milliseconds = DAY
/** The maximum number of volunteers whose report is stored. */
const MAX_REPORTS = 1000

const reportSchema = z.object({
  node: z
    .string()
    .refine(isNodeId)
    .transform((id) => id as NodeId),
  /** Identifies the suspicion that raised the alarm. */
  since: z.number(),
  /** When the alarm was raised, by this computer's clock. */
  at: z.number(),
  isOpen: z.boolean(),
  /** Whether the volunteer's last message was a suspicion, and not a withdrawal. */
  isSuspecting: z.boolean(),
})
type Report = z.output<typeof reportSchema>

/** The volunteers' reports that this project's key may be stolen. They prove nothing, so they stop no work. */
export interface SuspicionReports extends Startable {
  /** One alarm for all open reports, which names the earliest volunteer. */
  readonly source: AlarmSource
  isSuspecting(volunteer: NodeId): boolean
}

interface Components extends NodeContext {
  readonly mesh: Pick<Mesh, 'handle'>
  readonly requester: Pick<Requester, 'admission'>
  readonly roster: Pick<VolunteerRoster, 'consentEndOf'>
}

export function createSuspicionReports(components: Components): SuspicionReports {
  const { mesh, requester, roster, clock } = components
  const file = openDisposableStateFile(components, 'suspicion-reports', z.array(reportSchema))
  let reports = new Map(file.read()?.map((report) => [report.node, report]))
  let close = (): void => {}

  const hasConsent = (node: NodeId): boolean => (roster.consentEndOf(node) ?? 0) > clock.now()
  const isCoolingDown = ({ at }: Report): boolean => clock.now() < at + COOLDOWN
  const isNeeded = (report: Report): boolean =>
    report.isOpen || isCoolingDown(report) || (report.isSuspecting && hasConsent(report.node))

  function store(changed: readonly Report[]): void {
    const next = new Map([...reports.values(), ...changed].map((report) => [report.node, report]))
    const needed = [...next.values()].filter(isNeeded).slice(0, MAX_REPORTS)
    file.write(needed)
    reports = new Map(needed.map((report) => [report.node, report]))
  }

  function receive(node: NodeId, since: number | null): void {
    const known = reports.get(node)
    if (since === null) {
      if (known?.isSuspecting) store([{ ...known, isOpen: false, isSuspecting: false }])
      return
    }
    if (!hasConsent(node) || requester.admission.statusOf(node) !== 'admitted') return
    if (known === undefined || (since !== known.since && !isCoolingDown(known)))
      store([{ node, since, at: clock.now(), isOpen: true, isSuspecting: true }])
    else if (!known.isSuspecting) store([{ ...known, isSuspecting: true }])
  }

  return {
    source() {
      const open = [...reports.values()].filter(({ isOpen }) => isOpen).sort((a, b) => a.at - b.at)
      const [first] = open
      if (first === undefined) return []
      const details = [
        `${formatCount(open.length, 'volunteer reports', 'volunteers report')} that another computer may be using this project's key.`,
        'List those that still suspect it with: askee volunteers list --state suspects-project',
      ]
      const answer = (): void => store(open.map((report) => ({ ...report, isOpen: false })))
      return [{ kind: 'suspicion-report', node: first.node, at: first.at, details, answer }]
    },
    isSuspecting: (volunteer) => reports.get(volunteer)?.isSuspecting ?? false,
    async start() {
      close = mesh.handle(SUSPICION_PROTOCOL, SUSPICION_LIMITS, async ({ from, body }) => {
        receive(from, decode(body, suspicionSchema, SUSPICION_LIMITS.maxRequestBytes).since)
        return new Uint8Array()
      })
    },
    stop: async () => close(),
  }
}
