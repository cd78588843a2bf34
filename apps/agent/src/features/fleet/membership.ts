import { readFile } from 'node:fs/promises'
import { hostname } from 'node:os'
import type { FleetView } from '@askee/client'
import { type ConsentEntry, type ConsentRegistry, verifyConsentManifest } from '@askee/consent'
import {
  AskeeError,
  errorCode,
  errorText,
  type Mesh,
  type Milliseconds,
  type NodeId,
  type Startable,
  toHex,
} from '@askee/core'
import type { Invitations } from '@askee/discovery'
import { readRules } from '@askee/governor/rules'
import { decodeTextFile } from '@askee/keys'
import { type Executor, holdsProcessorShare } from '@askee/sandbox'
import { z } from 'zod'
import type { AgentContext } from '../../runtime/context.ts'
import { stateFile } from '../../runtime/state-file.ts'
import type { AgentStores } from '../../runtime/stores.ts'
import { VERSION } from '../../version.ts'
import type { GovernorService } from '../governor/service.ts'
import { callFleetServer } from './connection.ts'
import {
  answerSchema,
  certificateSchema,
  type FleetPolicy,
  type MachineReport,
  readCode,
  readPolicy,
} from './documents.ts'

const HOUR = 3_600_000
const PERIOD: Milliseconds = 60_000
const CERTIFICATE_HOURS = 72
/** A consent of the policy that ends sooner is renewed, as often as its terms allow. */
const RENEW_BEFORE: Milliseconds = 24 * HOUR

const keptSchema = z.strictObject({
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
      /** What of its rules does not hold here. */
      problems: z.array(z.string()),
    })
    .nullable(),
  /** The consent under each invitation of the policy. */
  given: z.array(z.strictObject({ link: z.string(), consent: z.string() })),
  seen: z.number().nullable(),
  problems: z.array(z.string()),
})
type Kept = z.output<typeof keptSchema>

/** What lasts beyond a membership. */
const pastSchema = z.strictObject({
  /** The code that lay in its file when this machine left: by that one it does not come back by itself. */
  left: z.string().nullable(),
  /** Consents that a fleet ended, and nobody at this machine: they may be given again. */
  ended: z.array(z.string()),
  /** Consents that a fleet gave, and nobody at this machine: these alone end with its policy. Missing in files of older versions. */
  given: z.array(z.string()).optional(),
})
const MAX_PAST = 1000

/** The fleet of an organisation: its operator decides for this machine what a person decides elsewhere. */
export interface FleetMembership extends Startable {
  view(): FleetView
  /** @throws AskeeError `fleet/*` */
  join(code: string): Promise<void>
  /** Asks the service now. @throws AskeeError `fleet/none` */
  sync(): Promise<void>
  /** Ends the consents that the policy gave. */
  leave(): Promise<void>
}

export interface FleetMembershipParts {
  readonly consents: ConsentRegistry
  readonly audit: AgentStores['audit']
  readonly mesh: Pick<Mesh, 'dial' | 'peers'>
  readonly invitations: Invitations
  readonly executor: Executor
  readonly governorService: Pick<GovernorService, 'rulesService' | 'state'>
  readonly revoke: (consent: string, reason: string) => Promise<unknown>
  /** @throws AskeeError while what is on this disk is known to be older than what was here */
  readonly assertMayGrant: () => void
}

export function createFleetMembership(base: AgentContext, parts: FleetMembershipParts): FleetMembership {
  const { clock, timers, logger, init, secrets } = base
  const { consents, audit, mesh, invitations, executor, governorService } = parts
  const file = stateFile(base, 'fleet', keptSchema.nullable())
  const read = file.read()
  let kept: Kept | null = read === undefined || read === 'damaged' ? null : read
  const pastFile = stateFile(base, 'fleet-past', pastSchema)
  const readPast = pastFile.read()
  const givenBefore = kept?.given.map(({ consent }) => consent) ?? []
  let past =
    readPast === undefined || readPast === 'damaged'
      ? { left: null, ended: [], given: givenBefore }
      : { ...readPast, given: readPast.given ?? givenBefore }
  let stopping = new AbortController()
  let turn: Promise<unknown> = Promise.resolve()
  let endLooking = (): void => {}

  const keep = (next: Kept | null): void => {
    kept = next
    file.write(next)
  }
  const keepPast = (next: typeof past): void => {
    past = next
    pastFile.write(next)
  }
  /** One thing at a time. */
  const inTurn = (work: () => Promise<void>): Promise<void> => {
    const result = turn.then(work)
    turn = result.catch(() => undefined)
    return result
  }
  const write = (
    action: 'fleet.joined' | 'fleet.left' | 'fleet.policy',
    content: Record<string, string | number>,
  ) => audit.append({ action, subject: 'system', outcome: 'done', content })

  const end = async (consent: string, reason: string): Promise<void> => {
    if (!past.given.includes(consent)) return
    const phase = consents.list().find(({ id }) => id === consent)?.phase
    if (phase !== 'granted' && phase !== 'renewed' && phase !== 'suspended') return
    keepPast({ ...past, ended: [...past.ended, consent].slice(-MAX_PAST) })
    await parts.revoke(consent, reason)
  }

  const certified = async (fleet: Kept, secret?: Uint8Array): Promise<Kept> => {
    const now = clock.now()
    if (fleet.certificate !== null && now < fleet.certificate.renew) return fleet
    // Loaded by members of a fleet alone: a twentieth of an agent's start.
    const { requestCertificate } = await import('@askee/keys/authority')
    const request = requestCertificate(secrets.node, {
      capabilities: ['compute'],
      hours: CERTIFICATE_HOURS,
      now,
    })
    const to = { at: fleet.at, service: fleet.service as NodeId, identity: secrets.node, certificate: null }
    const body = {
      request: Buffer.from(request).toString('base64'),
      ...(secret && { secret: toHex(secret) }),
    }
    const { signal } = stopping
    const { certificate: pem } = await callFleetServer(to, '/v1/certificate', body, certificateSchema, signal)
    return { ...fleet, certificate: { pem, renew: now + (CERTIFICATE_HOURS / 2) * HOUR } }
  }

  /**
   * The consent under this invitation: given now, unless somebody at this machine has said something to it before. One that time or a fleet
   * ended is given anew.
   */
  const accept = async (link: string): Promise<ConsentEntry> => {
    const { manifest, peers } = await invitations.open(link, stopping.signal)
    const { id: invitation } = verifyConsentManifest(manifest).manifest
    const all = consents.list().filter((one) => one.manifest.id === invitation)
    const known =
      all.find(({ live }) => live) ??
      all.find(({ id, phase }) => phase !== 'expired' && !past.ended.includes(id))
    const entry = known ?? consents.invite(manifest)
    if (entry.phase !== 'invited' && entry.phase !== 'reviewed') return entry
    parts.assertMayGrant()
    const { tier, ...description } = executor.describe()
    const processor = holdsProcessorShare({ tier, ...description }) ? 'held' : 'not-held'
    const { textDigest } = consents.review(entry.id, {}, tier, processor)
    invitations.remember(entry.id, peers, entry.manifest.until)
    // First, so that no crash makes it look like a person's.
    keepPast({ ...past, given: [...past.given, entry.id].slice(-MAX_PAST) })
    const granted = consents.grant(entry.id, textDigest)
    void invitations.meet()
    return granted
  }
  const renew = ({ id, claims }: ConsentEntry): void => {
    if (claims === null || claims.expires > clock.now() + RENEW_BEFORE || !past.given.includes(id)) return
    try {
      consents.renew(id)
    } catch (error) {
      logger.debug({ consent: id, error: errorText(error) }, 'a consent of the fleet cannot be renewed')
    }
  }

  const meet = async (peers: readonly string[]): Promise<void> => {
    const connected = new Set<string>(mesh.peers())
    for (const peer of peers) {
      if (connected.has(peer.slice(peer.lastIndexOf('/') + 1))) continue
      await mesh.dial(peer).catch((error: unknown) => {
        logger.info({ peer, error: errorText(error) }, 'a peer that the fleet names does not answer')
      })
    }
  }

  /** Does what the policy says of consents, as far as it was not done before. */
  const settle = async (fleet: Kept): Promise<Kept> => {
    const { number = 0, invitations: links = [], peers = [] } = fleet.policy ?? {}
    void meet(peers)
    const problems: string[] = []
    const given = new Map<string, string>()
    for (const { link, consent } of fleet.given) {
      if (links.includes(link)) given.set(link, consent)
      else await end(consent, `policy ${number} of ${fleet.name}`)
    }
    for (const link of links) {
      try {
        // Who invited may be away: while the consent holds, nobody is asked.
        const held = consents.list().find(({ id, live }) => live && id === given.get(link))
        const entry = held ?? (await accept(link))
        given.set(link, entry.id)
        if (entry.live) renew(entry)
        else problems.push(notHolding(entry))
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

  /** Rules are set once: whoever is at the machine may set others until the next policy. */
  const obey = async (fleet: Kept, { rules, ...policy }: FleetPolicy): Promise<Kept> => {
    const problems: string[] = []
    try {
      // Earlier releases signed policies with lines that are now refused as ambiguous.
      if (rules !== null) governorService.rulesService.set(readRules(rules, 'read-literally'))
    } catch (error) {
      problems.push(`The rules do not hold: ${errorText(error)}`)
    }
    await write('fleet.policy', { fleet: fleet.service, number: policy.number })
    return { ...fleet, policy: { ...policy, problems } }
  }

  const report = (fleet: Kept): MachineReport => {
    const { state, reasons } = governorService.state()
    return {
      host: hostname().slice(0, 255),
      version: VERSION,
      state,
      reason: reasons[0]?.code ?? null,
      problems: fleet.problems.map((one) => one.slice(0, 1000)),
      policy: fleet.policy?.number ?? 0,
    }
  }

  const tell = ({ at, service, certificate }: Kept, news: MachineReport) => {
    const identity = secrets.node
    const to = { at, service: service as NodeId, identity, certificate: certificate?.pem ?? null }
    return callFleetServer(to, '/v1/check-in', news, answerSchema, stopping.signal)
  }

  /** Where the service has moved to, once it answers there. */
  const follow = async (fleet: Kept, at: string): Promise<Kept> => {
    const moved = { ...fleet, at }
    try {
      await tell(moved, report(moved))
      return moved
    } catch (error) {
      const problem = `The fleet has moved to ${at}, and this machine still asks at ${fleet.at}. ${errorText(error)}`
      return { ...fleet, problems: [...fleet.problems, problem] }
    }
  }

  const checkIn = async (start: Kept, secret?: Uint8Array): Promise<void> => {
    let fleet = await certified(start, secret)
    const { policy: bytes, at } = await tell(fleet, report(fleet))
    const policy = bytes === null ? null : readPolicy(bytes, fleet.service as NodeId)
    // By the time: an operator's folder that was put back from a copy counts from an older number.
    const isNew = policy !== null && policy.at > (fleet.policy?.at ?? 0)
    if (isNew) fleet = await obey(fleet, policy)
    fleet = { ...(await settle(fleet)), seen: clock.now() }
    if (at !== undefined && at !== fleet.at) fleet = await follow(fleet, at)
    keep(fleet)
    if (!isNew) return
    // So that the operator sees at once what came of it.
    await tell(fleet, report(fleet)).catch((error: unknown) => {
      logger.info({ error: errorText(error) }, 'the fleet hears in a minute what came of its policy')
    })
  }

  const codeInFile = async (): Promise<string | null> =>
    init.fleetCodeFile === undefined ? null : decodeTextFile(await readFile(init.fleetCodeFile)).trim()

  const leave = async (fleet: Kept): Promise<void> => {
    for (const { consent } of fleet.given) await end(consent, `left ${fleet.name}`)
    keepPast({ ...past, left: await codeInFile().catch(() => null) })
    keep(null)
    await tell(fleet, { ...report(fleet), state: 'left' }).catch((error: unknown) => {
      logger.info({ error: errorText(error) }, 'the fleet was not told that this machine has left')
    })
    await write('fleet.left', { fleet: fleet.service, name: fleet.name })
  }

  const look = async (): Promise<void> => {
    if (kept === null) return
    try {
      await checkIn(kept)
    } catch (error) {
      if (errorCode(error) === 'fleet/removed') return leave(kept)
      if (stopping.signal.aborted) return
      logger.warn({ error: errorText(error) }, 'the fleet could not be asked')
      const problem =
        error instanceof AskeeError ? error.message : 'The fleet could not be asked: see the log.'
      keep({ ...kept, problems: [problem] })
    }
  }

  const join = async (text: string): Promise<void> => {
    const { secret, ...fleet } = readCode(text)
    if (kept !== null && kept.service !== fleet.service) {
      throw new AskeeError(
        'fleet/other',
        `This machine belongs to the fleet ${kept.name}. Leave it first: askee fleet leave`,
      )
    }
    const rest = { policy: null, given: [], seen: null, problems: [] }
    // Without the certificate of before: the service lets in by the code whom it does not know any more.
    await checkIn({ ...rest, ...kept, ...fleet, certificate: null }, secret)
    await write('fleet.joined', { fleet: fleet.service, name: fleet.name })
  }
  const period = (): void => {
    inTurn(async () => {
      if (kept !== null) return look()
      const code = await codeInFile()
      if (code !== null && code !== past.left) await join(code)
    }).catch((error: unknown) => logger.warn({ error: errorText(error) }, 'no fleet was joined'))
  }

  return {
    view() {
      if (kept === null) return { fleet: null }
      const { name, at, service, policy, seen, problems } = kept
      const holding = policy === null ? null : { number: policy.number, at: policy.at }
      return { fleet: { name, at, service, policy: holding, seen, problems } }
    },
    join: (code) => inTurn(() => join(code)),
    sync: () =>
      inTurn(async () => {
        if (kept === null) throw new AskeeError('fleet/none', 'This machine belongs to no fleet.')
        await look()
      }),
    leave: () => inTurn(async () => (kept === null ? undefined : leave(kept))),
    async start() {
      endLooking()
      stopping = new AbortController()
      endLooking = timers.every(PERIOD, period)
      if (kept !== null || init.fleetCodeFile !== undefined) period()
    },
    async stop() {
      endLooking()
      stopping.abort(new AskeeError('fleet/stopped', 'the agent stops'))
      await turn
    },
  }
}

/** For the operator, who may sit elsewhere. */
function notHolding({ id, phase }: ConsentEntry): string {
  const name = id.slice(0, 8)
  const remedy = phase === 'suspended' ? ` At the machine: askee consent resume ${name}` : ''
  return `The consent ${name} does not hold here: it is ${phase}.${remedy}`
}
