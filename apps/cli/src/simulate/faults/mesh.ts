import {
  type AssignmentMessage,
  assignmentMessageSchema,
  assignmentResponseSchema,
  type Heartbeat,
  heartbeatSchema,
  revealResponseSchema,
} from '@askee/compute/protocol/messages'
import { COMPUTE_PROTOCOL_IDS } from '@askee/compute/protocol/names'
import { type Digest, decode, digestOf, encode, type LeaseId, type Mesh } from '@askee/core'
import { overrideMethods } from '@askee/core/testing'
import { type FaultConfig, faultForInput } from './draw.ts'

const MAX_BYTES = 2 * 1024 * 1024

/** Lets a node with the fault `copier` try to get results from other nodes. */
export interface ResultStealer {
  /** A result that another node revealed for the task with this input, or undefined. */
  steal(input: Digest): Promise<Uint8Array | undefined>
}

interface Seen {
  readonly input: Digest
  readonly campaign: Digest
  readonly lease: LeaseId
}

/**
 * Wraps the mesh of a faulty worker to inject two faults. With `silent`, the worker omits a task's lease from its heartbeats.
 * With `copier`, the worker poses as the requester and asks other workers to reveal their results.
 *
 * Lease IDs are random, so the copier can only ask with the IDs of its own leases. A worker also refuses a peer that knows the
 * right ID; packages/compute/test/protocol-handlers.test.ts tests that.
 */
export function createFaultyMesh(mesh: Mesh, config: FaultConfig): { mesh: Mesh; stolen: ResultStealer } {
  const seen = new Map<LeaseId, Seen>()

  const note = (assign: AssignmentMessage, accepted: readonly LeaseId[]): void => {
    for (const lease of assign.leases) {
      if (!accepted.includes(lease.lease)) continue
      seen.set(lease.lease, { input: lease.input, campaign: digestOf(assign.manifest), lease: lease.lease })
    }
  }

  const isSilent = (lease: LeaseId): boolean => {
    const known = seen.get(lease)
    return known !== undefined && faultForInput(config, known.input) === 'silent'
  }

  const wrapped = overrideMethods(mesh, {
    request: (to, protocol, body, options) => {
      if (protocol !== COMPUTE_PROTOCOL_IDS.heartbeat) return mesh.request(to, protocol, body, options)
      const message = decode(body, heartbeatSchema, MAX_BYTES)
      return mesh.request(to, protocol, encode(withoutSilent(message, isSilent)), options)
    },
    handle: (protocol, limits, handler) =>
      mesh.handle(protocol, limits, async (request) => {
        const answer = await handler(request)
        if (protocol === COMPUTE_PROTOCOL_IDS.assign) {
          const { accepted } = decode(answer, assignmentResponseSchema, MAX_BYTES)
          note(decode(request.body, assignmentMessageSchema, MAX_BYTES), accepted)
        }
        return answer
      }),
  })

  const steal = async (input: Digest): Promise<Uint8Array | undefined> => {
    const own = [...seen.values()].filter((lease) => lease.input === input)
    for (const { campaign, lease } of own) {
      const question = encode({ v: 1, campaign, leases: [lease] })
      for (const peer of mesh.peers()) {
        const answer = await mesh
          .request(peer, COMPUTE_PROTOCOL_IDS.reveal, question, { timeout: 1_000 })
          .catch(() => undefined)
        if (answer === undefined) continue
        const output = decode(answer, revealResponseSchema, MAX_BYTES).reveals[0]?.output
        if (output != null) return output
      }
    }
    return undefined
  }
  return { mesh: wrapped, stolen: { steal } }
}

function withoutSilent(message: Heartbeat, isSilent: (lease: LeaseId) => boolean): Heartbeat {
  return {
    ...message,
    campaigns: message.campaigns.map((entry) => ({
      ...entry,
      leases: entry.leases.filter((lease) => !isSilent(lease)),
    })),
  }
}
