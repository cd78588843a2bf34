import { readFile } from 'node:fs/promises'
import { hostname } from 'node:os'
import type { AuditLog } from '@askee/audit'
import type { FleetView, WorkStateView } from '@askee/client'
import { type ConsentEntry, type ConsentRegistry, verifyConsentManifest } from '@askee/consent'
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
import { HOUR } from '@askee/core/units'
import { type NodeContext, openStateFile } from '@askee/data-directory'
import type { InvitationService } from '@askee/discovery'
import { parseRulesFile, type Rules } from '@askee/governor/rules'
import { decodeTextFile } from '@askee/keys'
import { type Executor, enforcesCpuLimit } from '@askee/sandbox'
import { z } from 'zod'
import { callFleetServer } from './connection.ts'
import {
  certificateResponseSchema,
  checkInResponseSchema,
  type FleetPolicy,
  type MachineReport,
  parseJoinCode,
  verifyFleetPolicy,
} from './documents.ts'

const CHECK_IN_INTERVAL: Milliseconds = 60_000
const CERTIFICATE_HOURS = 72
/** How long before its expiry a renewable consent that the fleet's policy granted is renewed. */
const RENEW_BEFORE: Milliseconds = 24 * HOUR

const stateSchema = z.strictObject({
  name: z.string(),
  at: z.string(),
  service: z.string(),
  certificate: z.strictObject({ pem: z.string(), renew: z.number() }).nullable(),
  policy: z
    .strictObject({
      number: z.number(),
      at: z.number(),
      invitations: z.array(z.string()),
      peers: z.array(z.string()),
      /** Errors from applying the policy's rules. */
      problems: z.array(z.string()),
    })
    .nullable(),
  /** The consent that was granted for each invitation of the policy. */
  given: z.array(z.strictObject({ link: z.string(), consent: z.string() })),
  seen: z.number().nullable(),
  problems: z.array(z.string()),
})
type Membership = z.output<typeof stateSchema>

/** The state that this machine keeps after it leaves a fleet. */
const historySchema = z.strictObject({
  /** The join code that was in `codeFile` when this machine left its fleet. It does not rejoin with it automatically. */
  left: z.string().nullable(),
  /** The IDs of consents that a fleet, not the user, revoked. A later policy may grant them again. */
  ended: z.array(z.string()),
  /** The IDs of consents that a policy, not the user, granted. A policy can revoke only these. Absent in older files. */
  given: z.array(z.string()).optional(),
})
const MAX_HISTORY = 1000

/** This machine's membership in a fleet, whose operator sets its rules and grants its consents. */
export interface FleetMembership extends Startable {
  view(): FleetView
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

export interface FleetMembershipComponents {
  readonly consents: ConsentRegistry
  readonly audit: AuditLog
  readonly mesh: Pick<Mesh, 'dial' | 'peers'>
  readonly invitations: InvitationService
  readonly executor: Executor
  readonly version: string
  /** The path of a file with a join code. A machine that is in no fleet automatically joins with that code. */
  readonly codeFile: string | undefined
  readonly governorService: {
    readonly rulesService: { set(rules: Rules): unknown }
    state(): Pick<WorkStateView, 'state' | 'reasons'>
  }
  readonly revoke: (consent: string, reason: string) => Promise<unknown>
  /**
   * Called before a consent is granted.
   * @throws AskeeError if this node's data is known to have been rolled back
   */
  readonly assertMayGrant: () => void
}

export function createFleetMembership(base: NodeContext, parts: FleetMembershipComponents): FleetMembership {
  const { clock, timers, logger, secrets } = base
  const { consents, audit, mesh, invitations, executor, governorService, version, codeFile } = parts
  const file = openStateFile(base, 'fleet', stateSchema.nullable())
  const stored = file.read()
  let current = stored === 'damaged' ? null : (stored ?? null)
  const historyFile = openStateFile(base, 'fleet-past', historySchema)
  const storedHistory = historyFile.read()
  const givenBefore = current?.given.map(({ consent }) => consent) ?? []
  let history =
    storedHistory === undefined || storedHistory === 'damaged'
      ? { left: null, ended: [], given: givenBefore }
      : { ...storedHistory, given: storedHistory.given ?? givenBefore }
  let stopping = new AbortController()
  const queue = new SerialQueue()
  let stopPolling = (): void => {}

  const save = (next: Membership | null): void => {
    current = next
    file.write(next)
  }
  const saveHistory = (next: typeof history): void => {
    history = next
    historyFile.write(next)
  }
  const record = (
    action: 'fleet.joined' | 'fleet.left' | 'fleet.policy',
    content: Record<string, string | number>,
  ) => audit.append({ action, subject: 'system', outcome: 'done', content })

  const revokeGranted = async (consent: string, reason: string): Promise<void> => {
    if (!history.given.includes(consent)) return
    const phase = consents.list().find(({ id }) => id === consent)?.phase
    if (phase !== 'granted' && phase !== 'renewed' && phase !== 'suspended') return
    saveHistory({ ...history, ended: [...history.ended, consent].slice(-MAX_HISTORY) })
    await parts.revoke(consent, reason)
  }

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

  /**
   * Grants the consent that an invitation asks for, unless the user has already decided about that invitation. A consent that
   * expired, or that a fleet revoked, is granted again.
   */
  const accept = async (link: string): Promise<ConsentEntry> => {
    const { manifest, peers } = await invitations.open(link, stopping.signal)
    const { id: invitation } = verifyConsentManifest(manifest).manifest
    const all = consents.list().filter((one) => one.manifest.id === invitation)
    const known =
      all.find(({ live }) => live) ??
      all.find(({ id, phase }) => phase !== 'expired' && !history.ended.includes(id))
    const entry = known ?? consents.invite(manifest)
    if (entry.phase !== 'invited' && entry.phase !== 'reviewed') return entry
    parts.assertMayGrant()
    const sandbox = executor.describe()
    const processor = enforcesCpuLimit(sandbox) ? 'held' : 'not-held'
    const { textDigest } = consents.review(entry.id, {}, sandbox.tier, processor)
    invitations.remember(entry.id, peers, entry.manifest.until)
    // Record it before granting, so that after a crash it is not mistaken for the user's own consent.
    saveHistory({ ...history, given: [...history.given, entry.id].slice(-MAX_HISTORY) })
    const granted = consents.grant(entry.id, textDigest)
    void invitations.meet()
    return granted
  }
  const renew = ({ id, claims }: ConsentEntry): void => {
    if (claims === null || claims.expires > clock.now() + RENEW_BEFORE || !history.given.includes(id)) return
    try {
      consents.renew(id)
    } catch (error) {
      logger.debug({ consent: id, error: errorText(error) }, 'a consent of the fleet cannot be renewed')
    }
  }

  const dialPeers = async (peers: readonly string[]): Promise<void> => {
    const connected = new Set<string>(mesh.peers())
    for (const peer of peers) {
      if (connected.has(peer.slice(peer.lastIndexOf('/') + 1))) continue
      await mesh.dial(peer).catch((error: unknown) => {
        logger.info({ peer, error: errorText(error) }, 'a peer that the fleet names does not answer')
      })
    }
  }

  /** Grants, renews and revokes consents to match the policy. */
  const reconcileConsents = async (fleet: Membership): Promise<Membership> => {
    const { number = 0, invitations: links = [], peers = [] } = fleet.policy ?? {}
    void dialPeers(peers)
    const problems: string[] = []
    const given = new Map<string, string>()
    for (const { link, consent } of fleet.given) {
      if (links.includes(link)) given.set(link, consent)
      else await revokeGranted(consent, `policy ${number} of ${fleet.name}`)
    }
    for (const link of links) {
      try {
        // The requester may be offline, so it is not contacted while the consent is live.
        const active = consents.list().find(({ id, live }) => live && id === given.get(link))
        const entry = active ?? (await accept(link))
        given.set(link, entry.id)
        if (entry.live) renew(entry)
        else problems.push(inactiveConsentMessage(entry))
      } catch (error) {
        problems.push(
          error instanceof AskeeError ? error.message : 'An invitation cannot be used: see the log.',
        )
        logger.warn({ error: errorText(error) }, 'an invitation of the fleet cannot be used')
      }
    }
    return {
      ...fleet,
      given: [...given].map(([link, consent]) => ({ link, consent })),
      problems: [...(fleet.policy?.problems ?? []), ...problems],
    }
  }

  /** Applies a new policy's rules once. The user may then change the rules until the next policy replaces them. */
  const applyPolicy = async (fleet: Membership, { rules, ...policy }: FleetPolicy): Promise<Membership> => {
    const problems: string[] = []
    try {
      // Earlier releases signed policies with lines that are now refused as ambiguous.
      if (rules !== null) governorService.rulesService.set(parseRulesFile(rules, 'read-literally'))
    } catch (error) {
      problems.push(`The rules do not hold: ${errorText(error)}`)
    }
    await record('fleet.policy', { fleet: fleet.service, number: policy.number })
    return { ...fleet, policy: { ...policy, problems } }
  }

  const report = (fleet: Membership): MachineReport => {
    const { state, reasons } = governorService.state()
    return {
      host: hostname().slice(0, 255),
      version,
      state,
      reason: reasons[0]?.code ?? null,
      problems: fleet.problems.map((one) => one.slice(0, 1000)),
      policy: fleet.policy?.number ?? 0,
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
      const problem = `The fleet has moved to ${at}, and this machine still asks at ${fleet.at}. ${errorText(error)}`
      return { ...fleet, problems: [...fleet.problems, problem] }
    }
  }

  const checkIn = async (start: Membership, secret?: Uint8Array): Promise<void> => {
    let fleet = await ensureCertificate(start, secret)
    const { policy: bytes, at } = await sendReport(fleet)
    const policy = bytes === null ? null : verifyFleetPolicy(bytes, fleet.service as NodeId)
    // Compare times, because numbers repeat after the operator restores an old copy of the folder.
    const isNew = policy !== null && policy.at > (fleet.policy?.at ?? 0)
    if (isNew) fleet = await applyPolicy(fleet, policy)
    fleet = { ...(await reconcileConsents(fleet)), seen: clock.now() }
    if (at !== undefined && at !== fleet.at) fleet = await followMove(fleet, at)
    save(fleet)
    if (!isNew) return
    // Report again, so that the operator sees the outcome at once.
    await sendReport(fleet).catch((error: unknown) => {
      logger.info({ error: errorText(error) }, 'the fleet hears in a minute what came of its policy')
    })
  }

  const codeInFile = async (): Promise<string | null> =>
    codeFile === undefined ? null : decodeTextFile(await readFile(codeFile)).trim()

  const leave = async (fleet: Membership): Promise<void> => {
    for (const { consent } of fleet.given) await revokeGranted(consent, `left ${fleet.name}`)
    saveHistory({ ...history, left: await codeInFile().catch(() => null) })
    save(null)
    await sendReport(fleet, { ...report(fleet), state: 'left' }).catch((error: unknown) => {
      logger.info({ error: errorText(error) }, 'the fleet was not told that this machine has left')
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
        `This machine belongs to the fleet ${current.name}. Leave it first: askee fleet leave`,
      )
    }
    const rest = { policy: null, given: [], seen: null, problems: [] }
    // Drop the old certificate, so that a server that no longer knows this machine admits it by the code.
    await checkIn({ ...rest, ...current, ...fleet, certificate: null }, secret)
    await record('fleet.joined', { fleet: fleet.service, name: fleet.name })
  }
  const poll = (): void => {
    queue
      .run(async () => {
        if (current !== null) return sync()
        const code = await codeInFile()
        if (code !== null && code !== history.left) await join(code)
      })
      .catch((error: unknown) => logger.warn({ error: errorText(error) }, 'no fleet was joined'))
  }

  return {
    view() {
      if (current === null) return { fleet: null }
      const { name, at, service, policy, seen, problems } = current
      const applied = policy === null ? null : { number: policy.number, at: policy.at }
      return { fleet: { name, at, service, policy: applied, seen, problems } }
    },
    join: (code) => queue.run(() => join(code)),
    sync: () =>
      queue.run(async () => {
        if (current === null) throw new AskeeError('fleet/none', 'This machine belongs to no fleet.')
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

/** Explains to the fleet's operator why a consent is inactive on this machine. */
function inactiveConsentMessage({ id, phase }: ConsentEntry): string {
  const name = id.slice(0, 8)
  const remedy = phase === 'suspended' ? ` At the machine: askee consent resume ${name}` : ''
  return `The consent ${name} does not hold here: it is ${phase}.${remedy}`
}
