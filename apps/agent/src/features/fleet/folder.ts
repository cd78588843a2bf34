import { createHash } from 'node:crypto'
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import {
  AskeeError,
  errorCode,
  errorText,
  fileError,
  type NodeId,
  shellWord,
  systemClock,
  systemRandom,
  systemTimers,
  toHex,
  utf8,
} from '@askee/core'
import type { Identity } from '@askee/keys'
import { writeDurably } from '@askee/store'
import { z } from 'zod'
import { initAuthority } from '../authority/index.ts'
import { type AuthorityInit, withAuthorityKeys } from '../authority/keys.ts'
import {
  type FleetPolicy,
  isAddress,
  type MachineReport,
  readPolicy,
  reportSchema,
  SECRET_BYTES,
  signPolicy,
  writeCode,
} from './documents.ts'

const HOUR = 3_600_000
/** How long another process may have the keys. */
const PATIENCE = 20_000
const PAUSE = 100
/** Characters. */
const MAX_NAME = 40

const settingsSchema = z.strictObject({
  name: z.string(),
  at: z.string(),
  service: z.string(),
  /** Whether machines that joined at another address shall change over. */
  moved: z.boolean().default(false),
})
const codeSchema = z.strictObject({ left: z.number().int(), until: z.number() })
const lastReport = {
  /** Null until its first report. */
  seen: z.number().nullable(),
  report: reportSchema.nullable(),
}
/** Folders of older versions have the last report in here. */
const machineSchema = z.strictObject({ node: z.string(), joined: z.number(), ...lastReport })
const lastReportSchema = z.strictObject(lastReport)
export interface FleetMachine extends z.output<typeof machineSchema> {
  readonly removed: boolean
}

/**
 * What a fleet keeps beside its certificate authority, in the same folder: one small file for each thing, so that the service and
 * the commands of its operator never write the same one at the same time.
 */
export interface FleetFolder {
  readonly name: string
  readonly at: string
  readonly service: NodeId
  /** The signed policy, and what it says; undefined before the first. */
  policy(): { readonly bytes: Uint8Array; readonly policy: FleetPolicy } | undefined
  machines(): FleetMachine[]
  machine(node: string): FleetMachine | undefined
  /** Where machines shall ask from now on; undefined when they may go on asking where they do. */
  movedTo(): string | undefined
  /** Whether the machine was removed is the operator's to say, in a file of its own, which no report undoes. */
  keepReport(node: string, report: MachineReport): void
  /** A code let it in, also when it was removed before. */
  letIn(node: NodeId): void
  /** @param use `join` uses up one place of the code. @throws AskeeError `fleet/code` when it has none */
  useCode(secret: Uint8Array, use: 'look' | 'join'): void
}

/** Makes a certificate authority, and the folder of a fleet in it. @param init.at host and port at which machines reach the service */
export async function initFleet(
  init: AuthorityInit & { readonly name: string; readonly at: string },
): Promise<void> {
  const { directory, name, at } = init
  // Both stand in each code, which machines would not read.
  if (name.length > MAX_NAME) {
    throw new AskeeError('fleet/name', `The name has ${name.length} characters. Shorten it to ${MAX_NAME}.`)
  }
  assertAddress(at)
  await initAuthority(init)
  const service = await withIdentity(init, async ({ id }) => id)
  writeJson(settingsPath(directory), { name, at, service })
}

/** What signs policies, and speaks for the service. */
export function withIdentity<T>(init: AuthorityInit, use: (service: Identity) => Promise<T>): Promise<T> {
  return retryWhileLocked(() =>
    withAuthorityKeys(init, 'held', async ({ store }) => use(await store.identity('fleet'))),
  )
}

/** The keys are open in one process at a time: the service and a command of the operator wait for each other. */
export async function retryWhileLocked<T>(work: () => Promise<T>): Promise<T> {
  const giveUp = systemClock.monotonic() + PATIENCE
  for (;;) {
    try {
      return await work()
    } catch (error) {
      if (errorCode(error) !== 'store/in-use' || systemClock.monotonic() > giveUp) throw error
      await systemTimers.sleep(PAUSE)
    }
  }
}

/** The service runs as the folder's owner, who could not read what root writes. */
function assertNotForAnother(directory: string): void {
  const { uid } = statSync(directory)
  if (uid === 0 || process.geteuid?.() !== 0) return
  throw new AskeeError(
    'fleet/owner',
    `${directory} belongs to user ${uid}, who runs the fleet service. Run the command as that user: sudo -u '#${uid}' askee fleet …`,
    { directory },
  )
}

/** @throws AskeeError `fleet/none`, `fleet/owner` */
export function openFleet(directory: string): FleetFolder {
  const settings = readJson(settingsPath(directory), settingsSchema)
  if (settings === undefined) {
    throw new AskeeError(
      'fleet/none',
      `${directory} is not the folder of a fleet. Make one: askee fleet init ${shellWord(directory)} --name NAME --at HOST:PORT`,
    )
  }
  assertNotForAnother(directory)
  const service = settings.service as NodeId
  const machineFile = (node: string): string => join(directory, 'fleet', 'machines', `${node}.json`)
  const reportFile = (node: string): string => join(directory, 'fleet', 'reports', `${node}.json`)
  const machine = (node: string): FleetMachine | undefined => {
    const known = readJson(machineFile(node), machineSchema)
    const removed = existsSync(removalPath(directory, node))
    return known && { ...known, ...readReport(reportFile(node)), removed }
  }
  return {
    name: settings.name,
    at: settings.at,
    service,
    movedTo() {
      const { at, moved } = readJson(settingsPath(directory), settingsSchema) ?? settings
      return moved ? at : undefined
    },
    policy() {
      const path = policyPath(directory)
      if (!existsSync(path)) return undefined
      const bytes = new Uint8Array(readFileSync(path))
      return { bytes, policy: readPolicy(bytes, service) }
    },
    machines: () =>
      filesIn(join(directory, 'fleet', 'machines')).flatMap((file) => machine(file.slice(0, -5)) ?? []),
    machine,
    keepReport: (node, report) => writeReport(reportFile(node), { seen: systemClock.now(), report }),
    letIn(node) {
      writeJson(machineFile(node), { node, joined: systemClock.now(), seen: null, report: null })
      rmSync(reportFile(node), { force: true })
      rmSync(removalPath(directory, node), { force: true })
    },
    useCode(secret, use) {
      const path = codePath(directory, secret)
      const code = readJson(path, codeSchema)
      if (code === undefined || code.until <= systemClock.now()) {
        throw new AskeeError(
          'fleet/code',
          'This code is used up or too old. Ask for a new one: askee fleet code',
        )
      }
      if (use === 'look') return
      if (code.left > 1) writeJson(path, { ...code, left: code.left - 1 })
      else rmSync(path)
    },
  }
}

/** Machines that ask at another address, and new codes, learn this one. @throws AskeeError `fleet/address`, `fleet/none` */
export function moveFleet(directory: string, at: string): void {
  const { name, service } = openFleet(directory)
  assertAddress(at)
  writeJson(settingsPath(directory), { name, at, service, moved: true })
}

function assertAddress(at: string): void {
  if (isAddress(at)) return
  throw new AskeeError('fleet/address', `${at} is not a host and port, such as fleet.example.org:7443.`)
}

/** A code that lets so many machines in. */
export function makeCode(directory: string, machines: number, hours: number): string {
  const { name, at, service } = openFleet(directory)
  const secret = systemRandom.bytes(SECRET_BYTES)
  writeJson(codePath(directory, secret), { left: machines, until: systemClock.now() + hours * HOUR })
  return writeCode({ name, at, service, secret })
}

/** Signs the next policy; the service hands it out from now on. */
export async function publishPolicy(
  init: AuthorityInit,
  content: Omit<FleetPolicy, 'number' | 'at'>,
): Promise<FleetPolicy> {
  const fleet = openFleet(init.directory)
  return withIdentity(init, async (service) => {
    const last = fleet.policy()?.policy ?? { number: 0, at: 0 }
    // Machines take what is newer, also after the clock was set back.
    const at = Math.max(systemClock.now(), last.at + 1)
    const policy = { number: last.number + 1, at, ...content }
    const bytes = signPolicy(service, policy)
    // As machines, the service and the next policy read it.
    try {
      readPolicy(bytes, fleet.service)
    } catch (cause) {
      throw new AskeeError(
        'fleet/too-large',
        `No machine would accept this policy: ${errorText(cause)}. Name fewer invitations or peers, or shorten the rules.`,
        {},
        { cause },
      )
    }
    writeDurably(policyPath(init.directory), bytes)
    return policy
  })
}

/** It gets no policy and no certificate any more, and leaves by itself when it next asks. @throws AskeeError `fleet/unknown-machine` */
export function removeMachine(directory: string, node: string): FleetMachine {
  const fleet = openFleet(directory)
  const found = fleet.machines().filter((one) => one.node === node || one.node.endsWith(node))
  const [machine] = found
  if (machine === undefined || found.length > 1) {
    throw new AskeeError(
      'fleet/unknown-machine',
      `${found.length === 0 ? 'No machine' : 'More than one machine'} of this fleet has the id ${node}. To list them: askee fleet machines ${shellWord(directory)}`,
    )
  }
  writeJson(removalPath(directory, machine.node), { at: systemClock.now() })
  return { ...machine, removed: true }
}

function settingsPath(directory: string): string {
  return join(directory, 'fleet', 'fleet.json')
}

function removalPath(directory: string, node: string): string {
  return join(directory, 'fleet', 'removed', `${node}.json`)
}

function policyPath(directory: string): string {
  return join(directory, 'fleet', 'policy.signed')
}

/** Named by a digest: who reads the folder's names gets in nowhere. */
function codePath(directory: string, secret: Uint8Array): string {
  return join(
    directory,
    'fleet',
    'codes',
    `${toHex(createHash('sha256').update(secret).digest()).slice(0, 32)}.json`,
  )
}

function filesIn(directory: string): string[] {
  return existsSync(directory) ? readdirSync(directory).filter((name) => name.endsWith('.json')) : []
}

function readJson<S extends z.ZodType>(path: string, schema: S): z.output<S> | undefined {
  try {
    return schema.parse(JSON.parse(readFileSync(path, 'utf8')))
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    const hindrance = fileError(cause, path)
    if (hindrance !== undefined) throw hindrance
    throw new AskeeError(
      'fleet/damaged',
      `${path} cannot be read. Put it back from a copy, or remove it.`,
      { path },
      { cause },
    )
  }
}

/**
 * Machines report each minute, and the disk need not wait for each of thousands: what a loss of power takes, or leaves half, the next
 * report brings back.
 */
function writeReport(path: string, report: z.output<typeof lastReportSchema>): void {
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
  writeFileSync(`${path}.tmp`, JSON.stringify(report), { mode: 0o600 })
  renameSync(`${path}.tmp`, path)
}

function readReport(path: string): z.output<typeof lastReportSchema> | undefined {
  try {
    return lastReportSchema.parse(JSON.parse(readFileSync(path, 'utf8')))
  } catch {
    return undefined
  }
}

function writeJson(path: string, value: unknown): void {
  writeDurably(path, utf8(`${JSON.stringify(value)}\n`))
}
