import { signImageAccessTicket } from '@askee/compute-protocol/image-sources'
import { digestOf, encode, utf8 } from '@askee/core'
import { seededRandom } from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import { expect, it, vi } from 'vitest'
import type { WorkerContext } from '../src/context.ts'
import { ImageSwarm } from '../src/data/image-swarm.ts'
import type { Permit } from '../src/execution/consent-guard.ts'

it.each([
  ['program', ['shared-data'], false],
  ['program', ['shared-data', 'program'], true],
  ['shared-data', [], false],
  ['shared-data', ['shared-data'], true],
] as const)(
  'CON-3 a %s travels between volunteers under the clauses %j: %s',
  async (kind, clauses, travels) => {
    const requester = createIdentity(seededRandom(1))
    const peer = createIdentity(seededRandom(2)).id
    const digest = digestOf(utf8('block'))
    const ticket = signImageAccessTicket(requester, {
      v: 1,
      campaign: digest,
      node: peer,
      expires: 1,
    } as never)
    const handle = vi.fn()
    const request = vi.fn(async () => encode({ ticket, sources: [peer], seed: false, forward: false }))
    const context = {
      mesh: { handle, request },
      gated: { check() {} },
      bandwidth: { take() {}, correct() {}, received() {}, isBusy: () => false },
      consents: { limitsOf: () => ({ clauses }) },
      clock: { now: () => 0, monotonic: () => 0 },
      blocks: { has: async () => true },
      isPaused: () => false,
    }
    const swarm = new ImageSwarm(context as unknown as WorkerContext, kind)
    const permit = {
      campaign: digest,
      manifest: { requester: requester.id, deadline: 1 },
    } as unknown as Permit
    swarm.open()
    swarm.seed(permit, [digest], new Set([digest]))
    await handle.mock.lastCall?.[2]({ from: peer, body: encode({ v: 1, ticket }) }).catch(() => undefined)
    expect(swarm.permitFor(peer, digest) === permit).toBe(travels)
    const { sources, seed } = await swarm.sources(permit, 1, new AbortController().signal)
    expect({ sources, seed }).toEqual(
      travels ? { sources: [peer], seed: false } : { sources: [], seed: true },
    )
  },
)
