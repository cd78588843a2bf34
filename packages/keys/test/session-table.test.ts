import { errorCode, type NodeId, systemRandom as random } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import { createSessionId } from '../src/sessions/handshake.ts'
import { Session, type SessionInit } from '../src/sessions/session.ts'
import { SESSION_LIMITS, SessionTable } from '../src/sessions/table.ts'
import { createSessionPair } from './support/session-pair.ts'

/** The default session limits with a smaller table, because filling the real one takes seconds. */
const LIMITS = { ...SESSION_LIMITS, sessions: 400, unknown: 100 }
const { sessions: PLACES, unknown: STRANGERS, spareAfter } = LIMITS
const ACCEPTED = (3 * PLACES) / 4

interface Table {
  readonly time: VirtualTime
  readonly table: SessionTable
  /** Adds a session with the named peer, or returns the code of its rejection. */
  add(name: string, role?: SessionInit['role']): Session | string
  /** Adds one session for each of `count` peers, and returns how many were accepted. */
  crowd(kind: string, count: number, role?: SessionInit['role']): number
  left(kind: string): number
}

/** Creates a session table in which peers whose names begin with `friend` count as known, as do those in `met`. */
function table(met = new Set<string>(), limits = LIMITS): Table {
  const time = new VirtualTime(1_700_000_000_000)
  const { a, alice, keys } = createSessionPair(time)
  const made = new SessionTable(limits, (peer) => peer.startsWith('friend') || met.has(peer))
  const add: Table['add'] = (name, role = 'responder') => {
    const peer = name as NodeId
    const [initiator, responder] = role === 'responder' ? [peer, alice.id] : [alice.id, peer]
    const context = { ...a.context, sid: createSessionId(random), initiator, responder }
    const span = { renewAfter: LIMITS.renewAfter, lifetime: LIMITS.lifetime }
    const session = new Session({ context, role, keys, window: 0, peerSequence: 1, ...span }, alice, time)
    try {
      made.add(session)
      return session
    } catch (error) {
      return errorCode(error) ?? String(error)
    }
  }
  return {
    time,
    table: made,
    add,
    crowd: (kind, count, role) =>
      Array.from({ length: count }, (_, i) => add(`${kind} ${i}`, role)).filter(
        (session) => session instanceof Session,
      ).length,
    left: (kind) => made.all().filter(({ peer }) => peer.startsWith(kind)).length,
  }
}

describe('session table', () => {
  it('MSG-1 limits unknown peers to their quota, however many identities they use', () => {
    const { crowd, left, table: held } = table()
    crowd('stranger', PLACES + 100)
    expect(held.size).toBe(STRANGERS)
    // This node and its known peers can still open sessions.
    expect(crowd('mine', PLACES - ACCEPTED, 'initiator')).toBe(PLACES - ACCEPTED)
    expect(crowd('friend', ACCEPTED - STRANGERS)).toBe(ACCEPTED - STRANGERS)
    expect(held.size).toBe(PLACES)
    expect(left('stranger')).toBe(STRANGERS)
  })

  it('MSG-1 evicts even active sessions of unknown peers to make room for known peers, but never the reverse', async () => {
    const { time, add, crowd, left, table: held } = table()
    crowd('stranger', STRANGERS)
    crowd('friend', ACCEPTED)
    expect([left('stranger'), left('friend')]).toEqual([0, ACCEPTED])
    expect([add('friend more'), add('stranger more')]).toEqual(['session/limit', 'session/limit'])
    crowd('mine', PLACES - ACCEPTED, 'initiator')
    expect(add('mine more', 'initiator')).toBe('session/limit')
    await time.advance(spareAfter)
    expect(add('stranger more')).toBe('session/limit')
    expect(add('friend more')).toBeInstanceOf(Session)
    expect(add('mine more', 'initiator')).toBeInstanceOf(Session)
    expect([held.size, left('mine')]).toEqual([PLACES, PLACES - ACCEPTED + 1])
  })

  it('NET-7 admits a volunteer during a flood of unknown peers, and keeps its session once it is known', () => {
    const met = new Set<string>()
    const { add, crowd, left } = table(met)
    crowd('stranger', STRANGERS)
    expect(add('volunteer')).toBeInstanceOf(Session)
    met.add('volunteer')
    crowd('later stranger', 3 * STRANGERS)
    expect([left('volunteer'), left('stranger'), left('later')]).toEqual([1, 0, STRANGERS])
  })

  it('NET-7 holds sessions in both directions with 10,000 volunteers', () => {
    const { crowd, table: held } = table(new Set(), SESSION_LIMITS)
    crowd('friend', 10_000)
    crowd('friend', 10_000, 'initiator')
    expect(held.size).toBe(20_000)
  })
})
