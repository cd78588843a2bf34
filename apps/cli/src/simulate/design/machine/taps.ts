/** Reports what a real agent sends and receives, without changing it. */
import type { Agent } from '@askee/agent'
import { revealResponseSchema } from '@askee/compute-protocol/messages'
import { COMPUTE_PROTOCOL_IDS } from '@askee/compute-protocol/names'
import { decode, fromUtf8, type Mesh, toHex } from '@askee/core'
import { overrideMethods } from '@askee/core/testing'
import {
  FRAGMENT_LOOKUP_PROTOCOL,
  FRAGMENT_STORAGE_PROTOCOL,
  fragmentDhtKey,
  verifyFragment,
} from '@askee/personality/fragments'
import { NOTICES_TOPIC, REPORTS_TOPIC } from '@askee/trust'
import type { MachineEvent } from './protocol.ts'

type Emit = (event: MachineEvent) => void

const MAX_ANSWER_BYTES = 32

/** Emits the events of the agent's campaigns, and the gossip that it receives. */
export function tapAgent({ node, mesh, requester }: Agent, emit: Emit): void {
  requester.onEvent((event) => {
    if (event.type === 'accused') {
      const { node, task, refereed = false } = event.accusation
      emit({ type: 'accused', campaign: event.campaign, node, task, refereed })
    } else emit(event as MachineEvent)
  })
  for (const kind of ['notice', 'report'] as const) {
    mesh.subscribe(kind === 'notice' ? NOTICES_TOPIC : REPORTS_TOPIC, ({ from }) => {
      if (from !== node) emit({ type: 'message', kind, from, to: node })
    })
  }
}

/** Emits each answer that the worker reveals. */
export function tapVotes(mesh: Mesh, worker: () => Agent['worker'], emit: Emit): Mesh {
  return overrideMethods(mesh, {
    handle: (protocol, limits, handler) =>
      mesh.handle(protocol, limits, async (request) => {
        if (protocol !== COMPUTE_PROTOCOL_IDS.reveal) return handler(request)
        const { leases } = worker().status()
        const response = await handler(request)
        for (const { lease, output } of decode(response, revealResponseSchema, response.length).reveals) {
          const held = leases.find((one) => one.lease === lease)
          const answer = output !== null && output.length <= MAX_ANSWER_BYTES ? fromUtf8(output) : ''
          if (held)
            emit({ type: 'revealed', campaign: held.campaign, task: held.task, node: mesh.self, answer })
        }
        return response
      }),
  })
}

/** Emits each fragment that a peer accepts, and each lookup that a peer answers. */
export function tapFragments<M extends Mesh>(mesh: M, emit: Emit): M {
  const request: Mesh['request'] = async (to, protocol, body, options) => {
    const response = await mesh.request(to, protocol, body, options)
    const message = { type: 'message', from: mesh.self, to } as const
    if (protocol === FRAGMENT_STORAGE_PROTOCOL) {
      const { owner, kind } = verifyFragment(body)
      emit({ ...message, kind: 'fragment', key: toHex(fragmentDhtKey(owner, kind)) })
    } else if (protocol === FRAGMENT_LOOKUP_PROTOCOL) {
      emit({ ...message, kind: 'lookup', key: toHex(body) })
      if (response.length > 0) emit({ ...message, kind: 'found', from: to, to: mesh.self, key: toHex(body) })
    }
    return response
  }
  return overrideMethods(mesh, { request } as Partial<M>)
}
