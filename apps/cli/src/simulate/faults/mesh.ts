import {
  assignmentMessageSchema,
  assignmentResponseSchema,
  bufferedHeartbeatSchema,
  heartbeatSchema,
  pacedHeartbeatSchema,
  revealResponseSchema,
} from '@askee/compute-protocol/messages'
import { COMPUTE_PROTOCOL_IDS } from '@askee/compute-protocol/names'
import { type Digest, decode, digestOf, encode, type LeaseId, type Mesh } from '@askee/core'
import { overrideMethods } from '@askee/core/testing'
import { type FaultConfig, faultForInput } from './draw.ts'

const MAX_BYTES = 2 * 1024 * 1024

/** Lets a node with the fault `copier` try to get results from other nodes. */
export interface ResultStealer {
  /** A result that another node revealed for the task with this input, or undefined. */
  steal(input: Digest): Promise<Uint8Array | undefined>
}

/**
 * Wraps the mesh of a faulty worker to inject two faults. With `silent`, the worker omits a task's lease from its heartbeats.
 * With `copier`, the worker poses as the requester and asks other workers to reveal their results.
 *
 * Lease IDs are random, so the copier can only ask with the IDs of its own leases. A worker also refuses a peer that knows the
 * right ID; packages/requester/test/cluster/protocol-handlers.test.ts tests that.
 */
export function createFaultyMesh(mesh: Mesh, config: FaultConfig): ResultStealer & { mesh: Mesh } {
  const seen = new Map<LeaseId, { readonly input: Digest; readonly campaign: Digest }>()

  const isSilent = (lease: LeaseId): boolean => {
    const known = seen.get(lease)
    return known !== undefined && faultForInput(config, known.input) === 'silent'
  }

  const wrapped = overrideMethods(mesh, {
    request: (to, protocol, body, options) => {
      const { heartbeat, pacedHeartbeat, bufferedHeartbeat } = COMPUTE_PROTOCOL_IDS
      if (protocol !== heartbeat && protocol !== pacedHeartbeat && protocol !== bufferedHeartbeat)
        return mesh.request(to, protocol, body, options)
      const message = decode(
        body,
        heartbeatSchema.or(pacedHeartbeatSchema).or(bufferedHeartbeatSchema),
        MAX_BYTES,
      )
      const campaigns = message.campaigns.map((entry) => ({
        ...entry,
        leases: entry.leases.filter((lease) => !isSilent(lease)),
      }))
      return mesh.request(to, protocol, encode({ ...message, campaigns }), options)
    },
    handle: (protocol, limits, handler) =>
      mesh.handle(protocol, limits, async (request) => {
        const answer = await handler(request)
        if (protocol === COMPUTE_PROTOCOL_IDS.assign) {
          const { accepted } = decode(answer, assignmentResponseSchema, MAX_BYTES)
          const { leases, manifest } = decode(request.body, assignmentMessageSchema, MAX_BYTES)
          for (const { lease, input } of leases)
            if (accepted.includes(lease)) seen.set(lease, { input, campaign: digestOf(manifest) })
        }
        return answer
      }),
  })

  const steal = async (input: Digest): Promise<Uint8Array | undefined> => {
    for (const [lease, { campaign }] of [...seen].filter(([, known]) => known.input === input)) {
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
  return { mesh: wrapped, steal }
}
