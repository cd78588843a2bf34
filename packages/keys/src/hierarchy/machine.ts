import type { Timestamp } from '@askee/core'
import {
  findActiveKey,
  type KeyChainEffect,
  type KeyChainEvent,
  type KeyChainState,
  type KeyRecord,
} from './chain.ts'
import { KEY_TRANSITIONS, type KeyState } from './states.ts'

/** How many destroyed keys, and how many revocations, a key chain retains as history. */
const MAX_HISTORY = 16
/** Tolerated clock skew: peers may use a key this long before its `notBefore`. */
const CLOCK_SKEW = 5 * 60_000

interface Step {
  readonly state: KeyChainState
  readonly effects: readonly KeyChainEffect[]
}

/**
 * The pure state machine that rotates the keys of one chain, following `KEY_TRANSITIONS`. Senders may use a published key until
 * `expires`. The key therefore keeps decrypting until `expires + grace`, unless it is revoked.
 */
export function stepKeyChain(state: KeyChainState, event: KeyChainEvent): Step {
  switch (event.type) {
    case 'loaded': {
      const inState = (...states: KeyState[]) => state.keys.filter((key) => states.includes(key.state))
      const step = after(settle({ ...state, making: null }, event.now), [
        ...inState('compromised').map(destroy),
        ...state.revocations.map((revocation): KeyChainEffect => ({ type: 'revoke', revocation })),
        ...inState('pre-active', 'active').map(({ kid }): KeyChainEffect => ({ type: 'publish', kid })),
      ])
      return { state: step.state, effects: [...step.effects, ...inState('retired').map(destroy)] }
    }
    case 'tick':
      return settle(state, event.now)
    case 'made':
      return made(state, event)
    case 'rotate': {
      const next = makeAt(state, event.now, event.now)
      return after(settle(next, event.now), makeEffects(next))
    }
    case 'compromised':
      return compromised(state, event)
    case 'secret-gone':
      return { state: secretGone(state, event.kid), effects: [] }
  }
}

function after(step: Step, effects: readonly KeyChainEffect[]): Step {
  return { state: step.state, effects: [...effects, ...step.effects] }
}

/**
 * Advances every key to its state at `now`, and requests the next key if one is due. The new key is requested before any key is
 * destroyed, because the old key may have to sign the new key's ID.
 */
function settle(state: KeyChainState, now: Timestamp): Step {
  let keys = state.keys.map((key) => timed(expireIfFutureDated(key, state, now), state.policy.grace, now))
  const newest = Math.max(0, ...keys.filter(({ state: at }) => at === 'active').map((key) => key.sequence))
  keys = keys.map((key) => (key.state === 'active' && key.sequence < newest ? replaced(key, state) : key))
  const effects = keys.filter((key, i) => isDead(key) && state.keys[i]?.state !== key.state).map(destroy)
  const revocations = state.revocations.filter(({ until }) => until > now)
  const settled: KeyChainState = { ...state, keys, revocations }
  if (!needsSuccessor(settled, now)) return { state: settled, effects }
  const next = makeAt(settled, Math.max(now, findActiveKey(settled)?.expires ?? now), now)
  return { state: next, effects: [...makeEffects(next), ...effects] }
}

/** Expires a key that was created while the local clock was ahead. Peers would reject it, and it would block rotation. */
function expireIfFutureDated(key: KeyRecord, { policy }: KeyChainState, now: Timestamp): KeyRecord {
  const lead = key.state === 'pre-active' ? policy.lead : 0
  return key.notBefore > now + lead + CLOCK_SKEW ? { ...key, notBefore: now, expires: now } : key
}

function timed(key: KeyRecord, grace: number, now: Timestamp): KeyRecord {
  if (key.state === 'pre-active' && key.notBefore <= now) return timed(move(key, 'active'), grace, now)
  if (key.state === 'active' && key.expires <= now) return timed(move(key, 'grace'), grace, now)
  if (key.state === 'grace' && key.expires + grace <= now) return move(key, 'retired')
  return key
}

/** Moves a superseded key into its grace period, or retires it at once if the rotation policy has no grace period. */
function replaced(key: KeyRecord, { policy }: KeyChainState): KeyRecord {
  const last = move(key, 'grace')
  return policy.grace === 0 ? move(last, 'retired') : last
}

function needsSuccessor(state: KeyChainState, now: Timestamp): boolean {
  if (state.making !== null || state.keys.some((key) => key.state === 'pre-active')) return false
  const active = findActiveKey(state)
  return active === undefined || active.expires - state.policy.lead <= now
}

/**
 * Starts generating a new key. The key's sequence number is at least the current time in milliseconds. So even a node that lost
 * its stored chain picks a higher number than any that its peers have seen.
 */
function makeAt(state: KeyChainState, notBefore: Timestamp, now: Timestamp): KeyChainState {
  const previous = state.keys.at(-1)?.kid ?? null
  const expires = notBefore + state.policy.activeFor
  const sequence = Math.max(state.nextSequence, now)
  return { ...state, nextSequence: sequence + 1, making: { sequence, notBefore, expires, previous } }
}

function makeEffects({ making }: KeyChainState): KeyChainEffect[] {
  return making === null ? [] : [{ type: 'make', ...making }]
}

function destroy({ kid }: { readonly kid: string }): KeyChainEffect {
  return { type: 'destroy', kid }
}

function made(state: KeyChainState, event: Extract<KeyChainEvent, { type: 'made' }>): Step {
  const { making } = state
  // A key that was requested before an emergency or restart is obsolete.
  if (making?.sequence !== event.sequence) return { state, effects: [destroy(event)] }
  const { kid, publicKey } = event
  const key: KeyRecord = { kid, publicKey, state: 'pre-active', ...making }
  const extended = { ...state, keys: [...state.keys, key], making: null }
  return after(settle(extended, event.now), [{ type: 'publish', kid }])
}

function compromised(state: KeyChainState, event: Extract<KeyChainEvent, { type: 'compromised' }>): Step {
  const { now, reason } = event
  const revoked = state.keys.filter(({ state: at }) => at !== 'destroyed' && at !== 'compromised')
  const keys = state.keys.map((key) => (revoked.includes(key) ? move(key, 'compromised') : key))
  const until = Math.max(now, ...revoked.map((key) => key.expires)) + state.policy.grace
  const kids = revoked.map((key) => key.kid)
  const revocation = { sequence: state.nextSequence - 1, kids, revokedAt: now, until, reason }
  const revocations = [...state.revocations, revocation].slice(-MAX_HISTORY)
  const next = makeAt({ ...state, keys, revocations }, now, now)
  return {
    state: next,
    effects: [{ type: 'revoke', revocation }, ...revoked.map(destroy), ...makeEffects(next)],
  }
}

function secretGone(state: KeyChainState, kid: string): KeyChainState {
  const keys = state.keys.map((key) => (key.kid === kid && isDead(key) ? move(key, 'destroyed') : key))
  const forgotten = new Set(keys.filter((key) => key.state === 'destroyed').slice(0, -MAX_HISTORY))
  return { ...state, keys: keys.filter((key) => !forgotten.has(key)) }
}

/** Whether the key is permanently unusable, so that its secret must be destroyed. */
function isDead({ state }: KeyRecord): boolean {
  return state === 'retired' || state === 'compromised'
}

function move(key: KeyRecord, to: KeyState): KeyRecord {
  const isAllowed = Object.values(KEY_TRANSITIONS).some(([a, b]) => a === key.state && b === to)
  if (!isAllowed) throw new RangeError(`no transition ${key.state} → ${to}`)
  return { ...key, state: to }
}
