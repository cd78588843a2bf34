import type { StateReasonView } from '@askee/client'
import type { ConsentEntry } from '@askee/consent'
import { expect, it, vi } from 'vitest'
import {
  addOwnNetworkReasons,
  listOwnNetworkWarnings,
} from '../../../src/features/invitations/own-network.ts'

vi.mock('node:os', async (original) => {
  const toInterface = (address: string, bits: number) => [
    { address, cidr: `${address}/${bits}`, family: 'IPv4' },
  ]
  const networkInterfaces = () => ({ lo: toInterface('127.0.0.1', 8), eth0: toInterface('192.168.1.7', 24) })
  return { ...(await original<object>()), networkInterfaces }
})

const at = (host: string): string => `${host}/tcp/4001/p2p/lab`
const [NEAR, FAR, LOOPBACK] = [at('/ip4/192.168.1.2'), at('/ip4/192.168.5.2'), at('/ip4/127.0.0.1')]

it.each([
  [[FAR, LOOPBACK], 1],
  [[at('/dns4/lab.local')], 0],
  [[FAR, NEAR], 0],
  [[FAR, at('/ip4/9.9.9.9')], 0],
  [[at('/dns4/lab.example.org')], 0],
  [[LOOPBACK], 0],
  [[], 0],
])('DIS-6 gives an invitation with the addresses %j %i warning about its network', (peers, count) => {
  expect(listOwnNetworkWarnings(peers)).toHaveLength(count)
})

function explain({ address = FAR, isConnected = false, hasFailed = true, hasWorked = false }): string[] {
  const entry = { id: 'a', live: true, changed: 0, manifest: { requester: 'lab', name: 'Reef Atlas' } }
  const failure = { state: 'failed', cause: 'timeout', error: '', remedy: '' } as const
  const reasons = addOwnNetworkReasons([{ code: 'rules/user-active', source: 'rules' } as StateReasonView], {
    entries: [entry as ConsentEntry],
    mesh: {
      isConnected: () => isConnected,
      firstPeers: () => [hasFailed ? { address, ...failure } : { address, state: 'connecting' }],
    },
    peersOf: () => [address],
    hasWorkedFor: () => hasWorked,
  })
  return reasons.map(({ code }) => code)
}

it.each([{}, { hasWorked: true }, { address: NEAR }])(
  'DIS-6 names the project’s own network before a rule that does not matter: %j',
  (facts) => expect(explain(facts)).toEqual(['work/own-network', 'rules/user-active']),
)

it.each([
  { isConnected: true },
  { hasFailed: false },
  { address: NEAR, hasWorked: true },
  { address: at('/ip4/9.9.9.9') },
])('DIS-6 does not blame the network without evidence: %j', (facts) =>
  expect(explain(facts)).toEqual(['rules/user-active']),
)
