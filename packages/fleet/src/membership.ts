import { readFile } from 'node:fs/promises'
import { hostname } from 'node:os'
import type { AuditLog } from '@askee/audit'
import type { FleetView, RulesView, WorkStateView } from '@askee/client'
import {
  AskeeError,
  errorCode,
  errorText,
  type Mesh,
  type Milliseconds,
  type NodeId,
  SerialQueue,
  type Startable,
  toHex,
} from '@askee/core'
import { decodeText } from '@askee/core/text'
import { HOUR } from '@askee/core/units'
import { markAsCloned, type NodeContext, openStateFile } from '@askee/data-directory'
import {
  formatRulesFile,
  type GovernorReasonCode,
  parseRulesFile,
  type Rules,
} from '@askee/idle/governor/rules'
import { z } from 'zod'
import { callFleetServer } from './connection.ts'
import { isDismissed, type ProjectAlarm, verifyDismissals } from './dismissals.ts'
import {
  certificateResponseSchema,
  checkInResponseSchema,
  type FleetPolicy,
  MAX_PROBLEMS,
  type MachineReport,
  parseJoinCode,
  verifyFleetPolicy,
} from './documents.ts'
import { type MemberAlertComponents, openMemberAlerts } from './member-alerts.ts'
import { type Membership, membershipSchema } from './membership-state.ts'
import { openPolicyConsents, type PolicyConsentComponents } from './policy-consents.ts'

const CHECK_IN_INTERVAL: Milliseconds = 60_000
const CERTIFICATE_HOURS = 72

/** The departures that a user's override causes, by the code of the governor's reason. */
const OVERRIDES: Readonly<Record<string, string>> = {
  'person/paused': 'Somebody paused it. At the computer: askee resume',
  'person/finishing': 'Somebody told it to take no more tasks. At the computer: askee resume',
  'person/finished': 'Somebody told it to take no more tasks. At the computer: askee resume',
  'person/run-anyway': 'Somebody told it to work regardless of the rules.',
} satisfies Record<Extract<GovernorReasonCode, `person/${string}`>, string>

/** This machine's membership in a fleet, whose operator sets its rules and grants its consents. */
export interface FleetMembership extends Startable {
  view(): FleetView
  /** The requesters whose invitations the fleet's policy lists. */
  requesters(): NodeId[]
  /**
   * Joins the fleet that a join code names.
   * @throws AskeeError `fleet/*`
   */
  join(code: string): Promise<void>
  /**
   * Checks in with the server now.
   * @throws AskeeError `fleet/none`
   */
  sync(): Promise<void>
  /** Leaves the fleet and revokes the consents that its policy granted. */
  leave(): Promise<void>
}

export interface FleetMembershipComponents extends PolicyConsentComponents, MemberAlertComponents {
  readonly audit: AuditLog
  readonly mesh: Pick<Mesh, 'dial' | 'peers'>
  readonly version: string
  /** The path of a file with a join code. A machine that is in no fleet automatically joins with that code. */
  readonly codeFile: string | undefined
  readonly governorService: {
    readonly rulesService: { set(rules: Rules): unknown; view(): Pick<RulesView, 'text' | 'origin'> }
    state(): Pick<WorkStateView, 'state' | 'reasons' | 'running'>
  }
  /** Whether this node has campaigns, invitations or other nodes' backups, which depend on its identity. */
  readonly hasOwnData: () => boolean
  /** Answers an open alarm as false. */
  readonly dismissAlarm: (id: string) => Promise<void>
  /** Restarts the agent, which a cloned machine needs to become a new node. */
  readonly restart: () => void
}

export function createFleetMembership(base: NodeContext, parts: FleetMembershipComponents): FleetMembership {
  const { clock, timers, logger, secrets } = base
  const { audit, mesh, governorService, version, codeFile } = parts
  const file = openStateFile(base, 'fleet', membershipSchema.nullable())
  const stored = file.read()
  let current = stored === 'damaged' ? null : (stored ?? null)
  const policyConsents = openPolicyConsents(base, parts, current)
  const alerts = openMemberAlerts(base, parts)
  const processId = toHex(base.random.bytes(16))
  let firstReportAt: number | undefined
  const unreachablePeers = new Set<string>()
  let stopping = new AbortController()
  const queue = new SerialQueue()
  let stopPolling = (): void => {}

  const save = (next: Membership | null): void => {
    current = next
    file.write(next)
  }
  const record = (
    action: 'fleet.joined' | 'fleet.left' | 'fleet.policy' | 'fleet.dismissed',
    content: Record<string, string | number>,
  ) => audit.append({ action, subject: 'system', outcome: 'done', content })

  const call = <S extends z.ZodType>(fleet: Membership, path: string, body: unknown, schema: S) => {
    const certificate = fleet.certificate?.pem ?? null
    const to = { at: fleet.at, service: fleet.service as NodeId, identity: secrets.node, certificate }
    return callFleetServer(to, path, body, schema, stopping.signal)
  }

  const ensureCertificate = async (fleet: Membership, secret?: Uint8Array): Promise<Membership> => {
    const now = clock.now()
    if (fleet.certificate !== null && now < fleet.certificate.renew) return fleet
    // Imported lazily, because it takes a twentieth of the start-up time and only fleet members need it.
    const { createCertificateRequest } = await import('@askee/keys/authority')
    const options = { capabilities: ['compute' as const], hours: CERTIFICATE_HOURS, now }
    const request = Buffer.from(createCertificateRequest(secrets.node, options)).toString('base64')
    const body = { request, ...(secret && { secret: toHex(secret) }) }
    const uncertified = { ...fleet, certificate: null }
    const { certificate: pem } = await call(uncertified, '/v1/certificate', body, certificateResponseSchema)
    return { ...fleet, certificate: { pem, renew: now + (CERTIFICATE_HOURS / 2) * HOUR } }
  }

  const dialPeers = async (peers: readonly string[]): Promise<void> => {
    const connected = new Set<string>(mesh.peers())
    for (const peer of peers) {
      try {
        if (!connected.has(peer.slice(peer.lastIndexOf('/') + 1))) await mesh.dial(peer)
        unreachablePeers.delete(peer)
      } catch (error) {
        unreachablePeers.add(peer)
        logger.info({ peer, error: errorText(error) }, 'a peer that the fleet names does not answer')
      }
    }
  }

  /** Applies a new policy's rules once. The user may then change the rules until the next policy replaces them. */
  const applyPolicy = async (fleet: Membership, { rules, ...policy }: FleetPolicy): Promise<Membership> => {
    const problems: string[] = []
    try {
      // A signed policy may have lines that a rules file would refuse as ambiguous.
      if (rules !== null) governorService.rulesService.set(parseRulesFile(rules, 'read-literally'))
    } catch (error) {
      problems.push(`The rules do not hold: ${errorText(error)}`)
    }
    await record('fleet.policy', { fleet: fleet.service, number: policy.number })
    return { ...fleet, policy: { ...policy, rules, problems } }
  }

  const hasOwnRules = ({ policy }: Membership): boolean =>
    typeof policy?.rules === 'string' &&
    policy.problems.length === 0 &&
    formatRulesFile(parseRulesFile(policy.rules, 'read-literally')) !==
      governorService.rulesService.view().text

  const departures = (fleet: Membership): string[] => [
    ...fleet.problems,
    ...alerts.departures(fleet.service),
    ...(hasOwnRules(fleet) ? ["Somebody replaced the policy's rules. The next policy restores them."] : []),
    ...governorService.state().reasons.flatMap(({ code }) => OVERRIDES[code] ?? []),
    ...(fleet.policy?.peers ?? [])
      .filter((peer) => unreachablePeers.has(peer))
      .map((peer) => `It cannot reach the peer ${peer}.`),
  ]

  const requestersOf = (fleet: Membership | null): NodeId[] => {
    const given = new Set(fleet?.given.map(({ consent }) => consent))
    if (given.size === 0) return []
    return parts.consents.list().flatMap(({ id, manifest }) => (given.has(id) ? [manifest.requester] : []))
  }

  /** The open alarms about the policy's projects. The operator does not decide about the user's own projects. */
  const alarmsOf = (fleet: Membership): ProjectAlarm[] => {
    const projects = new Set<string>(requestersOf(fleet))
    return parts.projectAlarms().filter(({ node }) => projects.has(node))
  }

  const applyDismissals = async (fleet: Membership, bytes: Uint8Array): Promise<void> => {
    const dismissals = verifyDismissals(bytes, fleet.service as NodeId)
    for (const alarm of alarmsOf(fleet).filter((one) => isDismissed(one, dismissals))) {
      await parts.dismissAlarm(alarm.id)
      await record('fleet.dismissed', { fleet: fleet.service, project: alarm.node })
    }
  }

  const report = (fleet: Membership): MachineReport => {
    const { state, reasons, running } = governorService.state()
    return {
      host: hostname().slice(0, 255),
      version,
      state,
      reason: reasons[0]?.code ?? null,
      problems: departures(fleet)
        .slice(0, MAX_PROBLEMS)
        .map((one) => one.slice(0, 1000)),
      policy: fleet.policy?.number ?? 0,
      policyAt: fleet.policy === null || fleet.policy.rules === false ? 0 : fleet.policy.at,
      alertAt: alerts.applied(fleet.service)?.at ?? 0,
      hasAlarm: alarmsOf(fleet).length > 0,
      tasks: running.length,
      process: {
        id: processId,
        reportingForMs: firstReportAt === undefined ? null : clock.monotonic() - firstReportAt,
      },
    }
  }

  const sendReport = (fleet: Membership, status = report(fleet)) =>
    call(fleet, '/v1/check-in', status, checkInResponseSchema)

  /** Switches to the server's new address `at`, provided that the server responds there. */
  const followMove = async (fleet: Membership, at: string): Promise<Membership> => {
    const moved = { ...fleet, at }
    try {
      await sendReport(moved)
      return moved
    } catch (error) {
      const problem = `The fleet has moved to ${at}, and this computer still asks at ${fleet.at}. ${errorText(error)}`
      return { ...fleet, problems: [...fleet.problems, problem] }
    }
  }

  const checkIn = async (start: Membership, secret?: Uint8Array): Promise<void> => {
    let fleet = await ensureCertificate(start, secret)
    const { policy: bytes, alert, dismissals, at, copyOn } = await sendReport(fleet)
    firstReportAt ??= clock.monotonic()
    if (alert !== undefined) await alerts.apply(fleet.service, alert)
    if (copyOn !== undefined && (await shouldSeparate(fleet, copyOn))) return separate(fleet)
    const policy = bytes === null ? null : verifyFleetPolicy(bytes, fleet.service as NodeId)
    // Compare times, because numbers repeat after the operator restores an old copy of the folder.
    const isNew = policy !== null && policy.at > (fleet.policy?.at ?? 0)
    if (isNew) fleet = await applyPolicy(fleet, policy)
    else if (policy !== null && policy.at === fleet.policy?.at)
      fleet = { ...fleet, policy: { ...fleet.policy, rules: policy.rules } }
    // A failure must not keep the policy from ending consents.
    if (dismissals !== undefined)
      await applyDismissals(fleet, dismissals).catch((error: unknown) =>
        logger.warn({ error: errorText(error) }, "the operator's dismissal of an alarm could not be applied"),
      )
    void dialPeers(fleet.policy?.peers ?? [])
    fleet = { ...(await policyConsents.reconcile(fleet, stopping.signal)), seen: clock.now() }
    if (at !== undefined && at !== fleet.at) fleet = await followMove(fleet, at)
    save(fleet)
    if (policy === null && alert === undefined && fleet.problems.join() === start.problems.join()) return
    // Report again, so that the operator sees the outcome at once.
    await sendReport(fleet).catch((error: unknown) => {
      logger.info(
        { error: errorText(error) },
        'the outcome of the policy could not be reported to the fleet yet',
      )
    })
  }

  const codeInFile = async (): Promise<string | null> =>
    codeFile === undefined ? null : decodeText(await readFile(codeFile)).trim()

  /** Whether this machine, of which a copy runs on the host `copyOn`, should become a new node and can then join again. */
  const shouldSeparate = async (fleet: Membership, copyOn: string): Promise<boolean> => {
    const isOriginal = hostname() === fleet.host && copyOn !== fleet.host
    // A new node would have only what the policy gives it.
    const isOverridden =
      governorService.state().reasons.some(({ code }) => code in OVERRIDES) ||
      policyConsents.hasUserChanges(fleet) ||
      (typeof fleet.policy?.rules === 'string'
        ? hasOwnRules(fleet)
        : governorService.rulesService.view().origin !== 'default')
    if (isOriginal || isOverridden || parts.hasOwnData()) return false
    try {
      const { secret } = parseJoinCode((await codeInFile()) ?? '')
      await call(fleet, '/v1/code', { secret: toHex(secret) }, z.unknown())
      return true
    } catch {
      logger.warn(
        { copyOn },
        'a copy of this agent is running; a valid code in --fleet-code-file separates them',
      )
      return false
    }
  }

  const separate = async (fleet: Membership): Promise<void> => {
    logger.warn(
      { folder: base.paths.cloned },
      'this computer is a clone; it sets its data aside and gets a new ID',
    )
    await sendReport(fleet, { ...report(fleet), state: 'cloned' })
    markAsCloned(base.paths)
    parts.restart()
  }

  const leave = async (fleet: Membership): Promise<void> => {
    await policyConsents.leave(fleet, await codeInFile().catch(() => null))
    save(null)
    await sendReport(fleet, { ...report(fleet), state: 'left' }).catch((error: unknown) => {
      logger.info({ error: errorText(error) }, 'the fleet was not notified that this computer has left')
    })
    await record('fleet.left', { fleet: fleet.service, name: fleet.name })
  }

  const sync = async (): Promise<void> => {
    if (current === null) return
    try {
      await checkIn(current)
    } catch (error) {
      if (errorCode(error) === 'fleet/removed') return leave(current)
      if (stopping.signal.aborted) return
      logger.warn({ error: errorText(error) }, 'the fleet could not be asked')
      const problem =
        error instanceof AskeeError ? error.message : 'The fleet could not be asked: see the log.'
      save({ ...current, problems: [problem] })
    }
  }

  const join = async (text: string): Promise<void> => {
    const { secret, ...fleet } = parseJoinCode(text)
    if (current !== null && current.service !== fleet.service) {
      throw new AskeeError(
        'fleet/other',
        `This computer belongs to the fleet ${current.name}. Leave it first: askee fleet leave`,
      )
    }
    const rest = { host: hostname(), policy: null, given: [], seen: null, problems: [] }
    // Drop the old certificate, so that a server that no longer knows this machine admits it by the code.
    await checkIn({ ...rest, ...current, ...fleet, certificate: null }, secret)
    await record('fleet.joined', { fleet: fleet.service, name: fleet.name })
  }
  const poll = (): void => {
    queue
      .run(async () => {
        if (current !== null) return sync()
        const code = await codeInFile()
        if (code !== null && !policyConsents.hasLeftWith(code)) await join(code)
      })
      .catch((error: unknown) => logger.warn({ error: errorText(error) }, 'no fleet was joined'))
  }

  return {
    view() {
      if (current === null) return { fleet: null }
      const { name, at, service, policy, seen } = current
      const applied = policy === null ? null : { number: policy.number, at: policy.at }
      return {
        fleet: {
          name,
          at,
          service,
          policy: applied,
          alert: alerts.applied(service),
          seen,
          problems: departures(current),
        },
      }
    },
    requesters: () => requestersOf(current),
    join: (code) => queue.run(() => join(code)),
    sync: () =>
      queue.run(async () => {
        if (current === null) throw new AskeeError('fleet/none', 'This computer belongs to no fleet.')
        await sync()
      }),
    leave: () => queue.run(async () => (current === null ? undefined : leave(current))),
    async start() {
      stopPolling()
      stopping = new AbortController()
      stopPolling = timers.every(CHECK_IN_INTERVAL, poll)
      if (current !== null || codeFile !== undefined) poll()
    },
    async stop() {
      stopPolling()
      stopping.abort(new AskeeError('fleet/stopped', 'the agent stops'))
      await queue.settled()
    },
  }
}
