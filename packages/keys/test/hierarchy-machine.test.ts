import { chooseCaseCount } from '@askee/core/testing'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import {
  createEmptyKeyChain,
  findActiveKey,
  type KeyChainEffect,
  type KeyChainEvent,
  type KeyChainState,
  type KeyRecord,
} from '../src/hierarchy/chain.ts'
import { stepKeyChain } from '../src/hierarchy/machine.ts'
import { canDecryptInState, KEY_TRANSITIONS } from '../src/hierarchy/states.ts'

const HOUR = 3_600_000
const POLICY = { activeFor: 24 * HOUR, lead: HOUR, grace: 24 * HOUR }
const START = 1_700_000_000_000

/** Drives a key chain's state machine synchronously, and records what peers would receive. */
class Chain {
  state: KeyChainState = createEmptyKeyChain('sealing', POLICY)
  now = START
  made = 0
  readonly secrets = new Set<string>()
  readonly published: KeyRecord[] = []
  readonly revoked = new Set<string>()
  readonly changes: (readonly [string, KeyRecord['state'], KeyRecord['state']])[] = []

  send(event: KeyChainEvent): void {
    const before = structuredClone(this.state)
    const frozen = structuredClone(this.state)
    const { state, effects } = stepKeyChain(this.state, event)
    expect(this.state, 'a machine changes nothing it was given').toEqual(frozen)
    expect(stepKeyChain(before, event)).toEqual({ state, effects })
    for (const key of state.keys) {
      const old = before.keys.find(({ kid }) => kid === key.kid)
      if (old !== undefined && old.state !== key.state) this.changes.push([key.kid, old.state, key.state])
    }
    this.state = state
    for (const effect of effects) this.runEffect(effect)
  }

  runEffect(effect: KeyChainEffect): void {
    if (effect.type === 'make') {
      const kid = `key-${++this.made}`
      this.secrets.add(kid)
      const { now } = this
      this.send({ type: 'made', now, sequence: effect.sequence, kid, publicKey: new Uint8Array(32) })
    } else if (effect.type === 'publish') {
      this.published.push(this.key(effect.kid))
    } else if (effect.type === 'revoke') {
      for (const kid of effect.revocation.kids) this.revoked.add(kid)
    } else {
      this.secrets.delete(effect.kid)
      this.send({ type: 'secret-gone', kid: effect.kid })
    }
  }

  key(kid: string): KeyRecord {
    return this.state.keys.find((key) => key.kid === kid) as KeyRecord
  }

  /** The IDs of the keys that can currently decrypt. */
  openable(): string[] {
    return this.state.keys.filter(({ state }) => canDecryptInState(state)).map(({ kid }) => kid)
  }

  pass(span: number): void {
    this.now += span
    this.send({ type: 'tick', now: this.now })
  }
}

/** The key states that can be reached from `from` by any number of allowed transitions. */
function reachable(from: KeyRecord['state']): KeyRecord['state'][] {
  const next = Object.values(KEY_TRANSITIONS).filter(([a]) => a === from)
  return next.flatMap(([, to]) => [to, ...reachable(to)])
}

function begun(): Chain {
  const chain = new Chain()
  chain.send({ type: 'loaded', now: chain.now })
  return chain
}

describe('key chain state machine', () => {
  it('KEY-1 never makes a compromised or destroyed key usable again', () => {
    expect(reachable('destroyed')).toEqual([])
    expect(reachable('compromised')).toEqual(['destroyed'])
    expect(reachable('retired')).not.toContain('active')
    expect(reachable('grace')).not.toContain('active')
  })

  it("KEY-1 publishes each key's successor an hour before it becomes active", () => {
    const chain = begun()
    expect(findActiveKey(chain.state)?.kid).toBe('key-1')
    chain.pass(23 * HOUR - 1)
    expect(chain.published).toHaveLength(1)
    chain.pass(1)
    expect(chain.published.map(({ kid }) => kid)).toEqual(['key-1', 'key-2'])
    expect(chain.key('key-2')).toMatchObject({
      state: 'pre-active',
      notBefore: START + 24 * HOUR,
      previous: 'key-1',
    })
    expect(findActiveKey(chain.state)?.kid).toBe('key-1')
    chain.pass(HOUR)
    expect([chain.key('key-1').state, chain.key('key-2').state]).toEqual(['grace', 'active'])
  })

  it('KEY-1 keeps the old key for a grace period of 24 hours, then destroys its secret', () => {
    const chain = begun()
    for (let hour = 0; hour < 47; hour++) chain.pass(HOUR)
    expect(chain.key('key-1').state).toBe('grace')
    expect(chain.secrets.has('key-1')).toBe(true)
    chain.pass(HOUR - 1)
    expect(chain.secrets.has('key-1')).toBe(true)
    chain.pass(1)
    expect(chain.key('key-1').state).toBe('destroyed')
    expect(chain.secrets.has('key-1')).toBe(false)
  })

  it('KEY-1 rotates on demand and keeps the old key while peers may still use it', () => {
    const chain = begun()
    chain.pass(2 * HOUR)
    chain.send({ type: 'rotate', now: chain.now })
    expect(findActiveKey(chain.state)).toMatchObject({
      kid: 'key-2',
      sequence: chain.now,
      notBefore: chain.now,
    })
    expect(chain.key('key-1').state).toBe('grace')
    chain.pass(45 * HOUR)
    expect(chain.openable()).toContain('key-1')
    chain.pass(HOUR)
    expect(chain.openable()).not.toContain('key-1')
  })

  it('KEY-1 replaces every key in an emergency revocation', () => {
    const chain = begun()
    chain.pass(23 * HOUR)
    chain.send({ type: 'rotate', now: chain.now })
    const old = chain.openable()
    expect(old).toHaveLength(3)
    chain.send({ type: 'compromised', now: chain.now, reason: 'compromised' })
    expect([...chain.revoked].sort()).toEqual(old.sort())
    expect(chain.openable()).toEqual(['key-4'])
    expect([...chain.secrets]).toEqual(['key-4'])
    expect(chain.state.revocations).toMatchObject([
      { sequence: Math.max(...chain.state.keys.slice(0, 3).map(({ sequence }) => sequence)), kids: old },
    ])
    for (let day = 0; day < 4; day++) chain.pass(24 * HOUR)
    expect(chain.state.revocations).toEqual([])
  })

  it('KEY-1 keeps only the newest revocations, because a newer revocation also covers all earlier keys', () => {
    const chain = begun()
    for (let i = 0; i < 50; i++) chain.send({ type: 'compromised', now: ++chain.now, reason: 'paranoid' })
    expect(chain.state.revocations).toHaveLength(16)
    expect(chain.state.revocations.at(-1)?.kids).toEqual(['key-50'])
  })

  it('KEY-1 retires expired keys and activates a new one after the machine has slept for a long time', () => {
    const chain = begun()
    chain.pass(1000 * HOUR)
    expect(findActiveKey(chain.state)).toMatchObject({ kid: 'key-2', notBefore: chain.now })
    expect([...chain.secrets]).toEqual(['key-2'])
  })

  it('KEY-1 keeps sequence numbers increasing after the chain is lost or the clock is set back', () => {
    const chain = begun()
    chain.pass(20 * HOUR)
    chain.send({ type: 'rotate', now: chain.now })
    const known = chain.state.nextSequence
    const afresh = stepKeyChain(createEmptyKeyChain('sealing', POLICY), {
      type: 'loaded',
      now: chain.now + 1,
    })
    expect(afresh.state.making?.sequence).toBeGreaterThanOrEqual(known)
    const back = stepKeyChain(chain.state, { type: 'rotate', now: START - HOUR })
    expect(back.state.making?.sequence).toBe(known)
  })

  it('KEY-1 repeats interrupted key operations after a restart', () => {
    const chain = begun()
    const { state } = stepKeyChain(chain.state, { type: 'compromised', now: chain.now, reason: 'lost' })
    const { effects } = stepKeyChain(state, { type: 'loaded', now: chain.now })
    expect(effects.map(({ type }) => type)).toEqual(['destroy', 'revoke', 'make'])
    // A key that the previous process requested is discarded.
    const answered = stepKeyChain(stepKeyChain(state, { type: 'loaded', now: chain.now }).state, {
      type: 'made',
      now: chain.now,
      sequence: state.making?.sequence as number,
      kid: 'late',
      publicKey: new Uint8Array(32),
    })
    expect(answered.effects).toEqual([{ type: 'destroy', kid: 'late' }])
  })

  it('KEY-1 keeps its invariants under any sequence of ticks, rotations, emergencies and restarts', async () => {
    const action = fc.oneof(
      {
        weight: 6,
        arbitrary: fc.record({
          do: fc.constant('pass' as const),
          span: fc.integer({ min: 0, max: 30 * HOUR }),
        }),
      },
      {
        weight: 1,
        arbitrary: fc.record({
          do: fc.constantFrom('rotate' as const, 'emergency' as const, 'restart' as const),
          span: fc.constant(0),
        }),
      },
    )
    await fc.assert(
      fc.property(fc.array(action, { maxLength: 40 }), (actions) => {
        const chain = begun()
        const void_ = new Set<string>()
        for (const one of actions) {
          if (one.do === 'pass') chain.pass(one.span)
          else if (one.do === 'rotate') chain.send({ type: 'rotate', now: chain.now })
          else if (one.do === 'restart') chain.send({ type: 'loaded', now: chain.now })
          else {
            for (const { kid } of chain.state.keys) void_.add(kid)
            chain.send({ type: 'compromised', now: chain.now, reason: 'compromised' })
          }
          const { keys } = chain.state
          expect(keys.filter(({ state }) => state === 'active')).toHaveLength(1)
          expect(keys.map(({ sequence }) => sequence)).toEqual(
            [...new Set(keys.map(({ sequence }) => sequence))].sort((a, b) => a - b),
          )
          // Secrets exist exactly for the keys that can decrypt.
          expect([...chain.secrets].sort()).toEqual(chain.openable().sort())
          for (const kid of void_) expect(chain.openable()).not.toContain(kid)
          // Every published key can decrypt until its grace period ends.
          for (const publishedKey of chain.published) {
            if (void_.has(publishedKey.kid) || publishedKey.expires + POLICY.grace <= chain.now) continue
            expect(chain.openable()).toContain(publishedKey.kid)
          }
          expect(keys.length).toBeLessThan(40)
        }
        for (const [, from, to] of chain.changes) expect(reachable(from), `${from} to ${to}`).toContain(to)
      }),
      { numRuns: chooseCaseCount(75, 150) },
    )
  })
})
