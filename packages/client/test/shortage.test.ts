import { expect, it } from 'vitest'
import { findVolunteerShortage } from '../src/shortage.ts'

const NO_OFFERS = {
  totals: { volunteers: 0, states: {}, cpus: 0, busyCpus: 0, taskTimeMs: 0 },
  matches: 0,
  volunteers: [],
}

it('DSK-9 counts a volunteer before the first job, but not a relay', () => {
  const addresses = ['/ip4/192.0.2.1/tcp/4001/p2p/RELAY/p2p-circuit']
  expect(findVolunteerShortage(NO_OFFERS, { peers: ['RELAY', 'A1'], addresses }, 1, true)).toBe(1)
  expect(findVolunteerShortage(NO_OFFERS, { peers: ['A1', 'A2'], addresses }, 1, true)).toBeUndefined()
})
