import {
  AskeeError,
  type AuditSink,
  type Clock,
  errorText,
  ListenerSet,
  type Logger,
  type Random,
  SerialQueue,
  type Startable,
  type Timers,
} from '@askee/core'
import { type Identity, identityFromSeed } from '../identity.ts'
import type { KeyStore } from '../key-store/index.ts'
import { deriveSealingKeyPair, type SealingKeyPair } from '../sealing/suites.ts'
import {
  findActiveKey,
  type KeyChainEffect,
  type KeyChainEvent,
  type KeyChainState,
  type KeyRecord,
  type RevocationReason,
  type RevocationRecord,
} from './chain.ts'
import { destroyOrphanedSecrets, loadKeyChain, saveKeyChain, secretName } from './chain-store.ts'
import { computeKeyId, signKeyBundle, signKeyRevocation, verifyKeyRevocation } from './documents.ts'
import { stepKeyChain } from './machine.ts'
import { canDecryptInState } from './states.ts'
import {
  type EncryptionKeyUse,
  isSigningUse,
  type KeyUse,
  ROTATING_KEY_USES,
  ROTATION_POLICIES,
  type RotatingKeyUse,
  type RotationPolicy,
  type SigningKeyUse,
} from './uses.ts'

/** Gossips this node's keys and revocations. Failures are harmless: revocations are rebroadcast, and keys fetched on demand. */
export interface KeyAnnouncer {
  announce(kind: 'bundle' | 'revocation' | 'void', document: Uint8Array): Promise<void>
}

export interface KeyRingComponents {
  readonly identity: Identity
  readonly store: KeyStore
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly logger: Logger
  readonly announcer: KeyAnnouncer
  /** Receives an event for every key that is published, revoked or destroyed. */
  readonly audit?: AuditSink
  /** Called just before the old audit key, `key`, is destroyed, to sign the audit log and `next`, the following key's ID. */
  readonly sealLog?: (key: Identity, next: string) => void
}

export interface KeyRingInit {
  readonly policies?: Readonly<Record<RotatingKeyUse, RotationPolicy>>
}

export interface KeyRing extends Startable {
  /** The public data of all rotating keys, for display. */
  keys(): readonly (KeyRecord & { readonly use: RotatingKeyUse })[]
  /** The signed revocations and signed public keys (bundles) that peers currently need. */
  documents(): { readonly revocations: Uint8Array[]; readonly bundles: Uint8Array[] }
  /**
   * Returns the key pair with the ID `kid`, for decrypting messages.
   * @throws AskeeError `keys/unknown-key`, `keys/key-expired` after the key's grace period, `keys/key-revoked`
   */
  keyPair(use: EncryptionKeyUse, kid: string): Promise<SealingKeyPair>
  /** The active signing key for the given purpose. */
  signer(use: SigningKeyUse): Promise<Identity>
  /** Signs a message with the active key for the given purpose. */
  sign(use: SigningKeyUse, message: Uint8Array): Promise<{ kid: string; signature: Uint8Array }>
  /** Activates a new key now. The old one still decrypts messages in transit during its grace period. */
  rotate(use: RotatingKeyUse): Promise<void>
  /**
   * Revokes and replaces all keys for the given purposes (default: all), and announces the changes to peers. Resolves once the
   * old secrets are destroyed. If a step fails, the other steps still run, and the promise then rejects with the first error.
   */
  emergency(reason: RevocationReason, uses?: readonly RotatingKeyUse[]): Promise<void>
  /** Revokes the node's identity permanently. The caller must create a new identity. */
  revokeIdentity(reason: RevocationReason): Promise<void>
  /**
   * Registers a listener that is called when a key is retired or revoked, before the key is destroyed. If `use` is `signing`, the
   * key is the node's identity. Returns a function that unsubscribes.
   */
  onDead(listener: (use: KeyUse, kid: string) => void): () => void
  /** Registers a listener that is called for each new key before the key is published. Returns a function that unsubscribes. */
  onMade(listener: (use: RotatingKeyUse, kid: string) => void): () => void
}

const TICK_PERIOD = 60_000
/** Interval for rebroadcasting key revocations. Public keys are not rebroadcast, because peers can request them. */
const REBROADCAST_INTERVAL = 3_600_000
const IDENTITY_REVOCATION = 'identity-revocation'
const SEED_BYTES = 32

export function createKeyRing(components: KeyRingComponents, init: KeyRingInit = {}): KeyRing {
  const { identity, store, clock, timers, random, logger, announcer } = components
  const policies = init.policies ?? ROTATION_POLICIES
  const chains = new Map<RotatingKeyUse, KeyChainState>()
  const pairs = new Map<string, Promise<SealingKeyPair>>()
  const signers = new Map<string, Identity>()
  const cancels: (() => void)[] = []
  const queue = new SerialQueue()
  /** The key chains whose last update partly failed. The next tick retries their updates. */
  const needsRetry = new Set<RotatingKeyUse>()
  const deadListeners = new ListenerSet<[use: KeyUse, kid: string]>()
  const madeListeners = new ListenerSet<[use: RotatingKeyUse, kid: string]>()
  const announcements = new SerialQueue()
  let identityRevocation: Uint8Array | undefined

  const keys: KeyRing['keys'] = () =>
    [...chains].flatMap(([use, chain]) => chain.keys.map((key) => ({ use, ...key })))
  const findKey = (use: RotatingKeyUse, kid: string | null): KeyRecord | undefined =>
    chains.get(use)?.keys.find((key) => key.kid === kid)
  const signBundle = (use: RotatingKeyUse, { state: _, ...bundle }: KeyRecord): Uint8Array =>
    signKeyBundle(identity, { use, ...bundle })
  const signRevocation = (use: KeyUse, revocation: RevocationRecord): Uint8Array =>
    signKeyRevocation(identity, { use, ...revocation })
  /** Queues an event for a key chain's state machine. The new state is stored before anything is announced. */
  const send = (use: RotatingKeyUse, event: KeyChainEvent): Promise<void> => queue.run(() => step(use, event))

  /**
   * Applies an event to a key chain and runs all its effects, even if some fail, so that a full disk cannot stop an
   * emergency revocation halfway. Failed effects are retried at the next tick.
   */
  async function step(use: RotatingKeyUse, event: KeyChainEvent): Promise<void> {
    const before = chains.get(use) as KeyChainState
    const { state, effects } = stepKeyChain(before, event)
    if (effects.length === 0 && haveSameKeys(before, state)) return
    chains.set(use, state)
    for (const effect of effects) if (effect.type === 'destroy') deadListeners.emit(use, effect.kid)
    const failures: unknown[] = []
    const fail = (error: unknown): 'failed' => {
      needsRetry.add(use)
      failures.push(error)
      return 'failed'
    }
    await saveKeyChain(store, state).catch(fail)
    for (const effect of effects) {
      const outcome = await runEffect(use, effect).catch(fail)
      // The previous audit key must sign for its successor, so keep its secret until that exists.
      if (outcome === 'failed' && use === 'audit' && effect.type === 'make') break
    }
    if (failures.length > 0) throw failures[0]
  }

  async function runEffect(use: RotatingKeyUse, effect: KeyChainEffect): Promise<void> {
    const audit = async (action: `key.${'published' | 'revoked' | 'destroyed'}`, details: object) => {
      const content = { use, ...details }
      await components.audit?.append({ action, subject: 'system', outcome: 'done', content })
    }
    switch (effect.type) {
      case 'make': {
        const seed = random.bytes(SEED_BYTES)
        const { publicKey } = await (isSigningUse(use)
          ? identityFromSeed(seed)
          : deriveSealingKeyPair(use, seed))
        const kid = computeKeyId(use, publicKey)
        // Store the secret before any peer can encrypt to the key.
        await store.replace(secretName(use, kid), seed)
        seed.fill(0)
        if (use === 'audit') await sealLog(effect.previous, kid)
        madeListeners.emit(use, kid)
        return step(use, { type: 'made', now: clock.now(), sequence: effect.sequence, kid, publicKey })
      }
      case 'publish': {
        const key = findKey(use, effect.kid)
        if (key === undefined) return
        // Signing keys are not gossiped: a status list carries its own key's bundle, and the audit log stays local.
        // Peers fetch an encryption key when they need it. Gossiping the daily keys would make every node verify those of all
        // others, so only a replacement for a revoked key is announced here.
        const isReplacement = (chains.get(use)?.revocations.length ?? 0) > 0
        if (!isSigningUse(use) && isReplacement) announce('bundle', signBundle(use, key))
        return audit('key.published', { kid: effect.kid })
      }
      case 'revoke': {
        const { sequence, reason } = effect.revocation
        if (use !== 'audit') announce('revocation', signRevocation(use, effect.revocation))
        return audit('key.revoked', { sequence, reason })
      }
      case 'destroy': {
        pairs.delete(effect.kid)
        signers.delete(effect.kid)
        await store.destroy(secretName(use, effect.kid))
        await step(use, { type: 'secret-gone', kid: effect.kid })
        return audit('key.destroyed', { kid: effect.kid })
      }
    }
  }

  /** Signs the audit log with the audit key that is being replaced, unless it is revoked. A failure does not block rotation. */
  async function sealLog(previous: string | null, next: string): Promise<void> {
    const key = findKey('audit', previous)
    if (key === undefined || key.state === 'compromised') return
    try {
      const signer = await loadSigner('audit', key.kid)
      if (signer !== undefined) components.sealLog?.(signer, next)
    } catch (error) {
      logger.error({ error: errorText(error) }, 'the log could not be sealed')
    }
  }

  async function tick(): Promise<void> {
    for (const use of ROTATING_KEY_USES) {
      // The ring has stopped, and the files may already belong to its successor.
      if (cancels.length === 0) return
      const type = needsRetry.delete(use) ? 'loaded' : 'tick'
      await send(use, { type, now: clock.now() }).catch((error: unknown) => {
        logger.error({ use, error: errorText(error) }, 'keys could not be rotated')
      })
    }
  }

  /** Announces a key or revocation in the background, so that a slow network cannot delay an emergency revocation. */
  function announce(kind: 'bundle' | 'revocation', document: Uint8Array): void {
    announcements
      .run(() => announcer.announce(kind, document))
      .catch((error: unknown) => {
        logger.warn({ kind, error: errorText(error) }, 'a key document could not be announced')
      })
  }

  function documents(): ReturnType<KeyRing['documents']> {
    const revocations = identityRevocation === undefined ? [] : [identityRevocation]
    const bundles: Uint8Array[] = []
    for (const [use, chain] of chains) {
      // The newest revocation covers all earlier ones, and a response can hold only a few.
      const newest = chain.revocations.at(-1)
      if (newest !== undefined) revocations.push(signRevocation(use, newest))
      for (const key of chain.keys) {
        if (key.state === 'active' || key.state === 'pre-active') bundles.push(signBundle(use, key))
      }
    }
    // After a long suspend the timer may be a minute late, so rotate expired keys now.
    const now = clock.now()
    if (keys().some(({ state, expires }) => state === 'active' && expires <= now)) void tick()
    return { revocations, bundles }
  }

  async function loadSigner(use: SigningKeyUse, kid: string): Promise<Identity | undefined> {
    const seed = await store.read(secretName(use, kid))
    return seed === undefined ? undefined : identityFromSeed(seed)
  }

  async function activeSigner(use: SigningKeyUse): Promise<Identity> {
    await send(use, { type: 'tick', now: clock.now() })
    const key = findActiveKey(chains.get(use) as KeyChainState)
    const signer = key && (signers.get(key.kid) ?? (await loadSigner(use, key.kid)))
    if (!key || !signer) throw new AskeeError('keys/unknown-key', `there is no active key for ${use}`)
    signers.set(key.kid, signer)
    return signer
  }

  async function loadPair(use: EncryptionKeyUse, kid: string): Promise<SealingKeyPair> {
    const seed = await store.read(secretName(use, kid))
    if (seed === undefined) throw unusable(use, kid, undefined)
    const { pair } = await deriveSealingKeyPair(use, seed)
    seed.fill(0)
    return pair
  }

  function unusable(use: RotatingKeyUse, kid: string, key: KeyRecord | undefined): AskeeError {
    if (chains.get(use)?.revocations.some(({ kids }) => kids.includes(kid)) || key?.state === 'compromised') {
      return new AskeeError('keys/key-revoked', `the key ${kid} was revoked; ask for the new one`)
    }
    if (key === undefined) return new AskeeError('keys/unknown-key', `there is no key ${kid} for ${use}`)
    return new AskeeError('keys/key-expired', `the key ${kid} expired; ask for the new one`)
  }

  return {
    keys,
    documents,
    signer: activeSigner,
    async start() {
      const stored = await store.read(IDENTITY_REVOCATION)
      // A revocation of a previous identity is ignored.
      identityRevocation = stored && verifyKeyRevocation(stored).node === identity.id ? stored : undefined
      for (const use of ROTATING_KEY_USES) {
        const chain = await loadKeyChain(store, use, policies[use])
        chains.set(use, chain)
        const now = clock.now()
        if ((await destroyOrphanedSecrets(store, chain)) === 'lost') {
          await send(use, { type: 'compromised', now, reason: 'lost' })
        }
        await send(use, { type: 'loaded', now })
      }
      cancels.push(
        timers.every(TICK_PERIOD, () => void tick()),
        timers.every(REBROADCAST_INTERVAL, () => {
          for (const document of documents().revocations) announce('revocation', document)
        }),
      )
    },
    async stop() {
      for (const cancel of cancels.splice(0)) cancel()
      await queue.settled()
      pairs.clear()
      signers.clear()
    },
    async keyPair(use, kid) {
      const key = findKey(use, kid)
      if (key === undefined || !canDecryptInState(key.state)) throw unusable(use, kid, key)
      // Check the clock, because the last tick may be overdue.
      if (key.expires + policies[use].grace <= clock.now()) throw unusable(use, kid, key)
      const pair = pairs.get(kid) ?? loadPair(use, kid)
      pairs.set(kid, pair)
      try {
        return await pair
      } catch (error) {
        pairs.delete(kid)
        throw error
      }
    },
    async sign(use, message) {
      const signer = await activeSigner(use)
      return { kid: computeKeyId(use, signer.publicKey), signature: signer.sign(message) }
    },
    async rotate(use) {
      await send(use, { type: 'rotate', now: clock.now() })
      const key = findActiveKey(chains.get(use) as KeyChainState)
      if (key !== undefined && !isSigningUse(use)) announce('bundle', signBundle(use, key))
    },
    async emergency(reason, uses = ROTATING_KEY_USES) {
      const event = { type: 'compromised', now: clock.now(), reason } as const
      const results = await Promise.allSettled(uses.map((use) => send(use, event)))
      await announcements.settled()
      const failed = results.find((result) => result.status === 'rejected')
      if (failed !== undefined) throw failed.reason
    },
    async revokeIdentity(reason) {
      const forever = {
        sequence: 0,
        kids: [],
        revokedAt: clock.now(),
        until: Number.MAX_SAFE_INTEGER,
        reason,
      }
      identityRevocation = signRevocation('signing', forever)
      deadListeners.emit('signing', computeKeyId('signing', identity.publicKey))
      await store.replace(IDENTITY_REVOCATION, identityRevocation)
      announce('revocation', identityRevocation)
      await announcements.settled()
    },
    onDead: deadListeners.add,
    onMade: madeListeners.add,
  }
}

/** Whether two chain states have the same keys and revocations, so that the periodic tick can skip the disk write. */
function haveSameKeys(a: KeyChainState, b: KeyChainState): boolean {
  return (
    a.making === b.making &&
    a.revocations.length === b.revocations.length &&
    a.keys.length === b.keys.length &&
    a.keys.every((key, i) => key.kid === b.keys[i]?.kid && key.state === b.keys[i]?.state)
  )
}
