import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import {
  AskeeError,
  errorCode,
  errorText,
  type NodeId,
  orUndefined,
  renameWithRetrySync,
  shellQuote,
  systemClock,
  systemRandom,
  systemTimers,
  toFileError,
  utf8,
} from '@askee/core'
import { HOUR } from '@askee/core/units'
import { upgradeFleetFolder } from '@askee/data-directory'
import type { Identity } from '@askee/keys'
import { writeDurably } from '@askee/store'
import { z } from 'zod'
import { type AuthorityInit, initAuthority, withAuthorityKeys } from './authority/index.ts'
import { type FleetDismissal, signDismissals, verifyDismissals } from './dismissals.ts'
import {
  encodeJoinCode,
  type FleetAlert,
  type FleetPolicy,
  isHostAndPort,
  JOIN_SECRET_BYTES,
  MAX_ALERT_REASON_LENGTH,
  type MachineReport,
  machineReportSchema,
  parseJoinCode,
  signFleetAlert,
  signPolicy,
  verifyFleetAlert,
  verifyFleetPolicy,
} from './documents.ts'
import { isPolicyProject } from './policy-projects.ts'

/** How long to wait for another process to release its lock on the fleet's keys. */
const LOCK_TIMEOUT = 20_000
const LOCK_RETRY_INTERVAL = 100
const MAX_NAME_LENGTH = 40
const SHORT_ID_LENGTH = 8

const settingsSchema = z.strictObject({
  name: z.string(),
  at: z.string(),
  service: z.string(),
  /** Whether the server's address has changed, so that machines must be redirected to `at`. */
  moved: z.boolean().default(false),
})
const codeSchema = z.strictObject({ left: z.number().int(), until: z.number() })
const lastReportSchema = z.strictObject({
  /** When the machine last reported, or null if it has not reported yet. */
  seen: z.number().nullable(),
  report: machineReportSchema.nullable(),
  /** The last time that two hosts were found to run with this machine's key. */
  copy: z.object({ hosts: z.array(z.string()), at: z.number() }).optional(),
})
const registrationSchema = z.object({ node: z.string(), joined: z.number() })
export interface FleetMachine extends z.output<typeof registrationSchema>, z.output<typeof lastReportSchema> {
  readonly removed: boolean
}

/**
 * A fleet's state on disk, in the folder of its certificate authority. Each machine, report and join code has its own
 * file, so that the server and the operator's commands never write the same file concurrently.
 */
export interface FleetFolder {
  readonly name: string
  readonly at: string
  readonly service: NodeId
  /** The policy in signed and parsed form. Undefined until one is published. */
  policy(): { readonly bytes: Uint8Array; readonly policy: FleetPolicy } | undefined
  /** The newest alert in signed and parsed form. Undefined until one is published. */
  alert(): { readonly bytes: Uint8Array; readonly alert: FleetAlert } | undefined
  /** The dismissals of alarms in signed and parsed form. Undefined until one is published. */
  dismissals(): { readonly bytes: Uint8Array; readonly dismissals: FleetDismissal[] } | undefined
  machines(): FleetMachine[]
  machine(node: string): FleetMachine | undefined
  /** The address to which machines should switch, or undefined if the server has not moved. */
  movedTo(): string | undefined
  /** Stores a machine's status report. This cannot undo a removal, which is recorded in a separate file. */
  keepReport(node: string, report: MachineReport, copy?: FleetMachine['copy']): void
  /** Registers a machine that joined with a join code, even if that machine was removed from the fleet earlier. */
  letIn(node: NodeId): void
  /**
   * Validates a join code.
   * @param use `look` only checks the code, and `join` also consumes one of its uses
   * @throws AskeeError `fleet/code` if it is unknown, expired or used up
   */
  useCode(secret: Uint8Array, use: 'look' | 'join'): void
}

/**
 * Creates a certificate authority and a fleet, both in the same folder.
 * @param init.at host and port at which machines reach the fleet's server
 */
export async function initFleet(
  init: AuthorityInit & { readonly name: string; readonly at: string },
): Promise<void> {
  const { directory, name, at } = init
  // Both are part of every join code, and machines reject a code with invalid values.
  if (name.length > MAX_NAME_LENGTH) {
    const message = `The name has ${name.length} characters. Shorten it to ${MAX_NAME_LENGTH}.`
    throw new AskeeError('fleet/name', message)
  }
  assertAddress(at)
  await initAuthority(init)
  const service = await withServerIdentity(init, async ({ id }) => id)
  writeJson(fleetPaths(directory).settings, { name, at, service })
}

/** Calls `use` with the server's key, which also signs policies. */
export function withServerIdentity<T>(
  init: AuthorityInit,
  use: (service: Identity) => Promise<T>,
): Promise<T> {
  return retryWhileLocked(() =>
    withAuthorityKeys(init, 'held', async ({ store }) => use(await store.identity('fleet'))),
  )
}

/** Retries `work` while another process, such as the server or an operator's command, has the keys open. */
export async function retryWhileLocked<T>(work: () => Promise<T>): Promise<T> {
  const deadline = systemClock.monotonic() + LOCK_TIMEOUT
  for (;;) {
    try {
      return await work()
    } catch (error) {
      if (errorCode(error) !== 'store/in-use' || systemClock.monotonic() > deadline) throw error
      await systemTimers.sleep(LOCK_RETRY_INTERVAL)
    }
  }
}

/**
 * Throws if this process runs as root and the folder belongs to another user. The fleet's server runs as that user and could
 * not read files that root writes.
 */
function assertNotRootForOtherUser(directory: string): void {
  const { uid } = statSync(directory)
  if (uid === 0 || process.geteuid?.() !== 0) return
  throw new AskeeError(
    'fleet/owner',
    `${directory} belongs to user ${uid}, who runs the fleet service. Run the command as that user: sudo -u '#${uid}' askee fleet …`,
    { directory },
  )
}

/** @throws AskeeError `fleet/none`, `fleet/owner` */
export function openFleetFolder(directory: string): FleetFolder {
  const paths = fleetPaths(directory)
  const settings = readJson(paths.settings, settingsSchema)
  if (settings === undefined) {
    throw new AskeeError(
      'fleet/none',
      `${directory} is not the folder of a fleet. Make one: askee fleet init ${shellQuote(directory)} --name NAME --at HOST:PORT`,
    )
  }
  assertNotRootForOtherUser(directory)
  upgradeFleetFolder(directory)
  const service = settings.service as NodeId
  const machine = (node: string): FleetMachine | undefined => {
    const known = readJson(paths.machine(node), registrationSchema)
    const removed = existsSync(paths.removal(node))
    return known && { ...known, seen: null, report: null, ...readReport(paths.report(node)), removed }
  }
  return {
    name: settings.name,
    at: settings.at,
    service,
    movedTo() {
      const { at, moved } = readJson(paths.settings, settingsSchema) ?? settings
      return moved ? at : undefined
    },
    policy() {
      if (!existsSync(paths.policy)) return undefined
      const bytes = new Uint8Array(readFileSync(paths.policy))
      return { bytes, policy: verifyFleetPolicy(bytes, service) }
    },
    alert() {
      if (!existsSync(paths.alert)) return undefined
      const bytes = new Uint8Array(readFileSync(paths.alert))
      try {
        return { bytes, alert: verifyFleetAlert(bytes, service) }
      } catch (cause) {
        const message = `${paths.alert} is not an alert of this fleet. Remove it, and publish the alert again.`
        throw new AskeeError('fleet/damaged', message, { path: paths.alert }, { cause })
      }
    },
    dismissals() {
      if (!existsSync(paths.dismissals)) return undefined
      const bytes = new Uint8Array(readFileSync(paths.dismissals))
      try {
        return { bytes, dismissals: verifyDismissals(bytes, service) }
      } catch (cause) {
        const message = `${paths.dismissals} was not signed by this fleet. Remove it, and dismiss the alarm again.`
        throw new AskeeError('fleet/damaged', message, { path: paths.dismissals }, { cause })
      }
    },
    machines: () => listJsonFiles(paths.machines).flatMap((node) => machine(node) ?? []),
    machine,
    keepReport: (node, report, copy) =>
      writeReport(paths.report(node), { seen: systemClock.now(), report, copy }),
    letIn(node) {
      writeJson(paths.machine(node), { node, joined: systemClock.now() })
      rmSync(paths.report(node), { force: true })
      rmSync(paths.removal(node), { force: true })
    },
    useCode(secret, use) {
      const path = paths.code(joinCodeId(secret))
      const code = readValidCode(directory, joinCodeId(secret))
      if (code === undefined) {
        throw new AskeeError(
          'fleet/code',
          'This code is revoked, used up or too old. Ask for a new one: askee fleet code',
        )
      }
      if (use === 'look') return
      if (code.left > 1) writeJson(path, { until: code.until, left: code.left - 1 })
      else rmSync(path)
    },
  }
}

/**
 * Changes the fleet's address. New join codes contain it, and machines learn it at their next check-in.
 * @throws AskeeError `fleet/address`, `fleet/none`
 */
export function changeFleetAddress(directory: string, at: string): void {
  const { name, service } = openFleetFolder(directory)
  assertAddress(at)
  writeJson(fleetPaths(directory).settings, { name, at, service, moved: true })
}

function assertAddress(at: string): void {
  if (isHostAndPort(at)) return
  throw new AskeeError('fleet/address', `${at} is not a host and port, such as fleet.example.org:7443.`)
}

/** Creates a join code that admits up to `machines` machines within `hours`. */
export function createJoinCode(directory: string, machines: number, hours: number): string {
  const { name, at, service } = openFleetFolder(directory)
  const secret = systemRandom.bytes(JOIN_SECRET_BYTES)
  const [paths, id, now] = [fleetPaths(directory), joinCodeId(secret), systemClock.now()]
  writeJson(paths.creation(id), { at: now })
  writeJson(paths.code(id), { left: machines, until: now + hours * HOUR })
  return encodeJoinCode({ name, at, service, secret })
}

/** A join code's ID is the hash of its secret, so that a list of IDs reveals no code. */
export function joinCodeId(secret: Uint8Array): string {
  return createHash('sha256').update(secret).digest('hex').slice(0, 32)
}

export interface StoredJoinCode extends z.output<typeof codeSchema> {
  readonly id: string
}

/** Lists the join codes that still admit machines, in the order of their expiry. */
export function listJoinCodes(directory: string): StoredJoinCode[] {
  openFleetFolder(directory)
  return listJsonFiles(fleetPaths(directory).codes)
    .flatMap((id) => readValidCode(directory, id) ?? [])
    .sort((a, b) => a.until - b.until)
}

/** When a join code was created. Undefined if that was not stored. */
export function readJoinCodeCreation(directory: string, id: string): number | undefined {
  return readJson(fleetPaths(directory).creation(id), z.object({ at: z.number() }))?.at
}

function readValidCode(directory: string, id: string): StoredJoinCode | undefined {
  const paths = fleetPaths(directory)
  const code = existsSync(paths.removal(id)) ? undefined : readJson(paths.code(id), codeSchema)
  return code !== undefined && code.until > systemClock.now() ? { id, ...code } : undefined
}

/**
 * Revokes a join code. Machines that joined with it stay.
 * @param given the code, or a prefix of its ID
 * @throws AskeeError `fleet/code`
 */
export function revokeJoinCode(directory: string, given: string): StoredJoinCode {
  const prefix = /^[0-9a-f]+$/i.test(given) ? given.toLowerCase() : joinCodeId(parseJoinCode(given).secret)
  const [code, ...others] = listJoinCodes(directory).filter(({ id }) => id.startsWith(prefix))
  if (code === undefined || others.length > 0) {
    const text = `${code === undefined ? 'No' : 'More than one'} valid code has the id ${prefix}. To list them: askee fleet codes ${shellQuote(directory)}`
    throw new AskeeError('fleet/code', text)
  }
  // A separate file, because the server may be rewriting the code's own.
  writeJson(fleetPaths(directory).removal(code.id), { at: systemClock.now() })
  return code
}

/** Signs and stores the next policy, which the server then distributes. */
export async function publishPolicy(
  init: AuthorityInit,
  content: Omit<FleetPolicy, 'number' | 'at'>,
): Promise<FleetPolicy> {
  const fleet = openFleetFolder(init.directory)
  return withServerIdentity(init, async (service) => {
    const last = fleet.policy()?.policy ?? { number: 0, at: 0 }
    // Machines accept only a later time, so it must increase even if the clock was set back.
    const at = Math.max(systemClock.now(), last.at + 1)
    const policy = { number: last.number + 1, at, ...content }
    const bytes = signPolicy(service, policy)
    // Verify it as the machines, the server and the next publication will.
    try {
      verifyFleetPolicy(bytes, fleet.service)
    } catch (cause) {
      const message = `No computer would accept this policy: ${errorText(cause)}. Name fewer invitations or peers, or shorten the rules.`
      throw new AskeeError('fleet/too-large', message, {}, { cause })
    }
    writeDurably(fleetPaths(init.directory).policy, bytes)
    return policy
  })
}

/**
 * Signs and stores an alert, which the server then distributes.
 * @throws AskeeError `fleet/too-large`
 */
export async function publishAlert(
  init: AuthorityInit,
  content: Omit<FleetAlert, 'at'>,
): Promise<FleetAlert> {
  const fleet = openFleetFolder(init.directory)
  if (content.reason.length > MAX_ALERT_REASON_LENGTH)
    throw new AskeeError('fleet/too-large', `Shorten the reason to ${MAX_ALERT_REASON_LENGTH} characters.`)
  return withServerIdentity(init, async (service) => {
    const alert = { ...content, at: Math.max(systemClock.now(), (fleet.alert()?.alert.at ?? 0) + 1) }
    writeDurably(fleetPaths(init.directory).alert, signFleetAlert(service, alert))
    return alert
  })
}

/**
 * Signs and stores the decision that the present alarms about a project are false. The server then distributes it.
 * @throws AskeeError `fleet/unknown-project`
 */
export async function publishDismissal(init: AuthorityInit, project: NodeId): Promise<FleetDismissal> {
  const fleet = openFleetFolder(init.directory)
  const problems = fleet.machines().flatMap(({ report }) => report?.problems ?? [])
  if (!isPolicyProject(project, fleet.policy()?.policy.invitations ?? [], problems))
    throw new AskeeError(
      'fleet/unknown-project',
      `${project} is no project of the policy. Each alarm names its project in: askee fleet machines ${shellQuote(init.directory)}`,
    )
  return withServerIdentity(init, async (service) => {
    const others = fleet.dismissals()?.dismissals.filter((one) => one.project !== project) ?? []
    const dismissal = { project, at: systemClock.now() }
    writeDurably(fleetPaths(init.directory).dismissals, signDismissals(service, [...others, dismissal]))
    return dismissal
  })
}

/**
 * Removes a machine. It receives no more policies or certificates, and leaves the fleet at its next check-in.
 * @param node the machine's host name, or a suffix of its ID
 * @throws AskeeError `fleet/unknown-machine`
 */
export function removeMachine(directory: string, node: string): FleetMachine {
  const machines = openFleetFolder(directory).machines()
  const named = machines.filter(
    ({ removed, report }) =>
      !removed && report?.state !== 'cloned' && report?.host.toLowerCase() === node.toLowerCase(),
  )
  const identified = machines.filter((one) => node !== '' && one.node.endsWith(node))
  // A machine chooses its own name, so a name must not hide another machine's ID as the list shows it.
  const found =
    identified.length > 0 && node.length >= SHORT_ID_LENGTH
      ? identified
      : [...new Set([...named, ...identified])]
  const [machine] = found
  if (machine === undefined || found.length > 1) {
    throw new AskeeError(
      'fleet/unknown-machine',
      `${found.length === 0 ? 'No computer' : 'More than one computer'} of this fleet has the name or ID ${node}. To list them: askee fleet machines ${shellQuote(directory)}`,
    )
  }
  writeJson(fleetPaths(directory).removal(machine.node), { at: systemClock.now() })
  return { ...machine, removed: true }
}

function fleetPaths(directory: string) {
  const path = (...names: string[]): string => join(directory, 'fleet', ...names)
  return {
    settings: path('fleet.json'),
    policy: path('policy.signed'),
    alert: path('alert.signed'),
    dismissals: path('dismissals.signed'),
    machines: path('machines'),
    machine: (node: string) => path('machines', `${node}.json`),
    report: (node: string) => path('reports', `${node}.json`),
    removal: (node: string) => path('removed', `${node}.json`),
    codes: path('codes'),
    creation: (id: string) => path('created', `${id}.json`),
    code: (id: string) => path('codes', `${id}.json`),
  }
}

/** The names of a folder's JSON files, without the extension. */
function listJsonFiles(folder: string): string[] {
  const files = existsSync(folder) ? readdirSync(folder) : []
  return files.filter((file) => file.endsWith('.json')).map((file) => file.slice(0, -5))
}

function readJson<S extends z.ZodType>(path: string, schema: S): z.output<S> | undefined {
  try {
    return schema.parse(JSON.parse(readFileSync(path, 'utf8')))
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    const message = `${path} cannot be read. Put it back from a copy, or remove it.`
    throw toFileError(cause, path) ?? new AskeeError('fleet/damaged', message, { path }, { cause })
  }
}

/**
 * Writes a machine's report without fsync, because thousands of machines report every minute. If a power failure loses or
 * truncates a report, the machine's next report soon replaces it.
 */
function writeReport(path: string, report: z.output<typeof lastReportSchema>): void {
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
  writeFileSync(`${path}.tmp`, JSON.stringify(report), { mode: 0o600 })
  renameWithRetrySync(`${path}.tmp`, path)
}

function readReport(path: string): z.output<typeof lastReportSchema> | undefined {
  return orUndefined(() => lastReportSchema.parse(JSON.parse(readFileSync(path, 'utf8'))))
}

function writeJson(path: string, value: unknown): void {
  writeDurably(path, utf8(`${JSON.stringify(value)}\n`))
}
