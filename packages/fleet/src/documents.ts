/** The messages between a fleet's server and its machines. */
import { AskeeError, decode, encode, type NodeId } from '@askee/core'
import { distinctBy, findPrefixed, parseLongestRun, searchCopiedText } from '@askee/core/copied-text'
import { exactBytes, hexId } from '@askee/core/schemas'
import { type Identity, signDocument, verifyDocument } from '@askee/keys'
import { z } from 'zod'

const CODE_PREFIX = 'askee-fleet-'
const MAX_CODE_BYTES = 512
const POLICY_DOMAIN = 'askee/fleet-policy/1'
export const MAX_POLICY_BYTES = 512 * 1024
const ALERT_DOMAIN = 'askee/fleet-alert/1'
const MAX_ALERT_BYTES = 1024
export const MAX_ALERT_REASON_LENGTH = 200
const MAX_INVITATIONS = 64
export const MAX_PROBLEMS = 100
const MAX_PEERS = 16
export const JOIN_SECRET_BYTES = 16

const addressSchema = z
  .string()
  .max(261)
  .regex(/^(?:[a-z0-9.-]+|\[[0-9a-f:.]+\]):\d{1,5}$/i)

/** The contents of a join code, which admits a machine to a fleet. */
const codeSchema = z.strictObject({
  v: z.literal(1),
  name: z.string().max(64),
  at: addressSchema,
  /** The ID of the key that authenticates the server and signs policies. */
  service: z
    .string()
    .max(64)
    .transform((id) => id as NodeId),
  secret: exactBytes(JOIN_SECRET_BYTES),
})
export type JoinCode = Readonly<Omit<z.output<typeof codeSchema>, 'v'>>

export function isHostAndPort(text: string): boolean {
  return addressSchema.safeParse(text).success && Number(text.slice(text.lastIndexOf(':') + 1)) <= 65_535
}

export function encodeJoinCode(code: JoinCode): string {
  return `${CODE_PREFIX}${Buffer.from(encode({ v: 1, ...code })).toString('base64url')}`
}

/**
 * Finds the join code in a pasted or saved text.
 * @throws AskeeError `fleet/code`
 */
export function parseJoinCode(text: string): JoinCode {
  const codes = searchCopiedText(text, (reading) =>
    findPrefixed(reading, CODE_PREFIX, 2 * MAX_CODE_BYTES).flatMap(
      ({ pieces }) => parseLongestRun(pieces, 2 * MAX_CODE_BYTES, decodeJoinCode) ?? [],
    ),
  )
  const [code, other] = distinctBy(codes, encodeJoinCode)
  if (code !== undefined && other === undefined) return code
  throw new AskeeError(
    'fleet/code',
    code === undefined
      ? 'This is not a fleet code, or part of it is missing. Copy the whole code again: it begins with askee-fleet-.'
      : 'This text has several different fleet codes. Give only the one that you mean.',
  )
}

/** Decodes the characters after the prefix, unless any are left over. */
function decodeJoinCode(text: string): JoinCode | undefined {
  const body = /^[\w-]*/.exec(text)?.[0] ?? ''
  const bytes = Buffer.from(body, 'base64url')
  const { v: _, ...code } = decode(bytes, codeSchema, MAX_CODE_BYTES)
  return bytes.toString('base64url') === body ? code : undefined
}

const policySchema = z.strictObject({
  v: z.literal(1),
  number: z.number().int().min(1),
  /** When the policy was signed. It is always later than the previous policy's time. */
  at: z.number().int(),
  /** The text of a rules file. Null leaves each machine's rules unchanged. */
  rules: z.string().max(65_536).nullable(),
  /** Invitation links. Every machine of the fleet automatically grants the consent that each of these invitations asks for. */
  invitations: z.array(z.string().max(16_384)).max(MAX_INVITATIONS),
  /** Addresses of nodes that every machine stays connected with. */
  peers: z.array(z.string().max(512)).max(MAX_PEERS),
})
export type FleetPolicy = Omit<z.output<typeof policySchema>, 'v'>

export function signPolicy(service: Identity, policy: FleetPolicy): Uint8Array {
  return signDocument(service, POLICY_DOMAIN, { v: 1, ...policy })
}

/** @throws AskeeError `signature/*`, `codec/*` */
export function verifyFleetPolicy(bytes: Uint8Array, signer: NodeId): FleetPolicy {
  const options = { maxBytes: MAX_POLICY_BYTES, signer }
  const { v: _, ...policy } = verifyDocument(bytes, POLICY_DOMAIN, policySchema, options).value
  return policy
}

const alertSchema = z.strictObject({
  v: z.literal(1),
  action: z.enum(['enter', 'leave']),
  /** When the alert was signed. It is always later than the previous alert's time. */
  at: z.number().int(),
  reason: z.string().max(MAX_ALERT_REASON_LENGTH),
})
/** The operator's order to all machines to enter or leave paranoid mode. */
export type FleetAlert = Omit<z.output<typeof alertSchema>, 'v'>

export function signFleetAlert(service: Identity, alert: FleetAlert): Uint8Array {
  return signDocument(service, ALERT_DOMAIN, { v: 1, ...alert })
}

/** @throws AskeeError `signature/*`, `codec/*` */
export function verifyFleetAlert(bytes: Uint8Array, signer: NodeId): FleetAlert {
  const { v: _, ...alert } = verifyDocument(bytes, ALERT_DOMAIN, alertSchema, {
    maxBytes: MAX_ALERT_BYTES,
    signer,
  }).value
  return alert
}

const base64 = z
  .base64()
  .max(2 * MAX_POLICY_BYTES)
  .transform((text) => new Uint8Array(Buffer.from(text, 'base64')))

/** A machine's certificate request. A machine's first request includes the secret of a join code. */
export const certificateRequestSchema = z.object({
  request: base64,
  secret: hexId.optional(),
})
/** Asks whether a join code is valid, without using it. */
export const codeCheckSchema = z.object({ secret: hexId })
export const certificateResponseSchema = z.object({ certificate: z.string().max(16_384) })

/** A machine's status report. Newer versions may add fields. */
export const machineReportSchema = z.object({
  host: z.string().max(255),
  version: z.string().max(64),
  /** The machine's work state, as `askee why --json` reports it. */
  state: z.string().max(32),
  reason: z.string().max(64).nullable(),
  /** Messages about the machine's departures from the policy. */
  problems: z.array(z.string().max(1000)).max(MAX_PROBLEMS),
  /** The number of the policy that the machine has applied, or 0 if it has none. */
  policy: z.number().int().min(0),
  /** That policy's signing time. It identifies the policy, whose number may repeat after the fleet's folder is restored. */
  policyAt: z.number().optional(),
  /** The signing time of the last alert that the machine has applied, or 0. Absent if its version knows no alerts. */
  alertAt: z.number().optional(),
  /** Whether an alarm about a project is open, so that the machine needs the operator's dismissals. */
  hasAlarm: z.boolean().optional(),
  /** The number of running tasks. */
  tasks: z.number().int().min(0).optional(),
  /** The agent's process: a random ID, and the time since its first successful report, or null before that. */
  process: z.object({ id: hexId, reportingForMs: z.number().min(0).nullable() }).optional(),
})
export type MachineReport = z.output<typeof machineReportSchema>
export const checkInResponseSchema = z.object({
  policy: base64.nullable(),
  /** The fleet's newest alert, unless the machine has applied it. */
  alert: base64.optional(),
  /** The operator's signed dismissals of alarms, if the machine has reported an alarm. */
  dismissals: base64.optional(),
  /** The server's new address, if it has moved. */
  at: addressSchema.optional(),
  /** The host name of another machine that is running with the same key. */
  copyOn: z.string().max(255).optional(),
})
