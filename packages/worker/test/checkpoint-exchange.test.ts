import { digestOf, encode, type Fuel, type LeaseId, silentLogger, utf8 } from '@askee/core'
import { expect, it, vi } from 'vitest'
import { CheckpointExchange } from '../src/checkpoints/checkpoint-exchange.ts'
import type { Permit } from '../src/execution/consent-guard.ts'

it.each([
  [['saved-states'], 2],
  [[], 0],
])('CON-3 under the clauses %j, a task offers and hands over %i checkpoints', async (clauses, expected) => {
  const add = vi.fn()
  const exchange = new CheckpointExchange({
    consents: { limitsOf: () => ({ clauses }) },
    isRegisteredWith: () => true,
    leaseData: { outputs: { add, remove() {} } },
    leases: { state: { unreachable: new Set() } },
    mesh: { request: async () => encode({ keep: null }) },
    gated: { check() {} },
    bandwidth: { take() {} },
    transfers: { end() {} },
    clock: { monotonic: () => 0 },
    stopping: () => new AbortController().signal,
    logger: silentLogger,
  } as never)
  const permit = { manifest: {} } as Permit
  const stored = { index: digestOf(utf8('index')), chunks: [], retain() {}, release() {} } as never
  const position = { fuel: 1n as Fuel, cpuTime: 1 }
  await exchange.offer(permit, 'running' as LeaseId, stored, position, new AbortController().signal)
  await exchange.handOver(permit, 'stopped' as LeaseId, { stored, ...position })
  expect(add).toHaveBeenCalledTimes(expected)
})
