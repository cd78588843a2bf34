import {
  AskeeError,
  type AuditSink,
  type Clock,
  errorText,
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
  createEmptyKeyChain,
  findActiveKey,
  type KeyChainEffect,
  type KeyChainEvent,
  type KeyChainState,
  type KeyRecord,
  type RevocationReason,
} from './chain.ts'
import { loadKeyChain, saveKeyChain } from './chain-file.ts'
import {
  destroyOrphanedSecrets,
  haveSameKeys,
  publicKeyFromSeed,
  SEED_BYTES,
  secretName,
} from './chain-secrets.ts'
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

/**
 * Gossips this node's signed public keys and revocations. Failures are harmless, because revocations are rebroadcast and keys are
 * fetched on demand.
 */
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
  /**
   * Called with the old audit key, `key`, just before that key is destroyed. The callback uses the key to sign the audit log and
   * `next`, the ID of the following key.
   */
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
const FOR_EVER = Number.MAX_SAFE_INTEGER

export function createKeyRing(components: KeyRingComponents, init: KeyRingInit = {}): KeyRing {
  return new StoredKeyRing(components, init)
}

class StoredKeyRing implements KeyRing {
  readonly #components: KeyRingComponents
  readonly #policies: Readonly<Record<RotatingKeyUse, RotationPolicy>>
  readonly #chains = new Map<RotatingKeyUse, KeyChainState>()
  readonly #pairs = new Map<string, Promise<SealingKeyPair>>()
  readonly #signers = new Map<string, Identity>()
  readonly #cancels: (() => void)[] = []
  readonly #queue = new SerialQueue()
  /** The key chains whose last update partly failed. The next periodic check retries their updates. */
  readonly #needsRetry = new Set<RotatingKeyUse>()
  readonly #listeners = new Set<(use: KeyUse, kid: string) => void>()
  readonly #createdListeners = new Set<(use: RotatingKeyUse, kid: string) => void>()
  #announcing: Promise<void> = Promise.resolve()
  #identityRevocation: Uint8Array | undefined

  constructor(components: KeyRingComponents, init: KeyRingInit) {
    this.#components = components
    this.#policies = init.policies ?? ROTATION_POLICIES
  }

  async start(): Promise<void> {
    this.#identityRevocation = await this.#storedIdentityRevocation()
    for (const use of ROTATING_KEY_USES) {
      const empty = createEmptyKeyChain(use, this.#policies[use])
      const chain = (await loadKeyChain(this.#components.store, empty)) ?? empty
      this.#chains.set(use, chain)
      const now = this.#components.clock.now()
      if ((await destroyOrphanedSecrets(this.#components.store, chain)) === 'lost') {
        await this.#send(use, { type: 'compromised', now, reason: 'lost' })
      }
      await this.#send(use, { type: 'loaded', now })
    }
    this.#cancels.push(
      this.#components.timers.every(TICK_PERIOD, () => void this.#tick()),
      this.#components.timers.every(REBROADCAST_INTERVAL, () => {
        for (const document of this.documents().revocations) this.#announce('revocation', document)
      }),
    )
  }

  async stop(): Promise<void> {
    for (const cancel of this.#cancels.splice(0)) cancel()
    await this.#queue.settled()
    this.#pairs.clear()
    this.#signers.clear()
  }

  keys(): readonly (KeyRecord & { readonly use: RotatingKeyUse })[] {
    return [...this.#chains].flatMap(([use, chain]) => chain.keys.map((key) => ({ use, ...key })))
  }

  documents(): { revocations: Uint8Array[]; bundles: Uint8Array[] } {
    const revocations = this.#identityRevocation === undefined ? [] : [this.#identityRevocation]
    const bundles: Uint8Array[] = []
    for (const [use, chain] of this.#chains) {
      // The newest revocation covers all earlier ones, and a response has room for only a few.
      const newest = chain.revocations.at(-1)
      if (newest !== undefined) revocations.push(this.#signRevocation(use, newest))
      for (const key of chain.keys) {
        if (key.state === 'active' || key.state === 'pre-active') bundles.push(this.#signBundle(use, key))
      }
    }
    // After a long suspend the timer may be a minute late, so rotate expired keys now.
    const now = this.#components.clock.now()
    if (this.keys().some(({ state, expires }) => state === 'active' && expires <= now)) void this.#tick()
    return { revocations, bundles }
  }

  async keyPair(use: EncryptionKeyUse, kid: string): Promise<SealingKeyPair> {
    const key = this.#chains.get(use)?.keys.find((cached) => cached.kid === kid)
    if (key === undefined || !canDecryptInState(key.state)) throw this.#unusable(use, kid, key)
    // Check the clock, because the last tick may be overdue.
    if (key.expires + this.#policies[use].grace <= this.#components.clock.now()) {
      throw this.#unusable(use, kid, key)
    }
    const cached = this.#pairs.get(kid) ?? this.#loadPair(use, kid)
    this.#pairs.set(kid, cached)
    try {
      return await cached
    } catch (error) {
      this.#pairs.delete(kid)
      throw error
    }
  }

  async signer(use: SigningKeyUse): Promise<Identity> {
    await this.#send(use, { type: 'tick', now: this.#components.clock.now() })
    const key = findActiveKey(this.#chains.get(use) as KeyChainState)
    const signer = key && (this.#signers.get(key.kid) ?? (await this.#signerOf(use, key.kid)))
    if (key === undefined || signer === undefined)
      throw new AskeeError('keys/unknown-key', `there is no active key for ${use}`)
    this.#signers.set(key.kid, signer)
    return signer
  }

  async sign(use: SigningKeyUse, message: Uint8Array): Promise<{ kid: string; signature: Uint8Array }> {
    const signer = await this.signer(use)
    return { kid: computeKeyId(use, signer.publicKey), signature: signer.sign(message) }
  }

  async rotate(use: RotatingKeyUse): Promise<void> {
    await this.#send(use, { type: 'rotate', now: this.#components.clock.now() })
  }

  async emergency(
    reason: RevocationReason,
    uses: readonly RotatingKeyUse[] = ROTATING_KEY_USES,
  ): Promise<void> {
    const now = this.#components.clock.now()
    const results = await Promise.allSettled(
      uses.map((use) => this.#send(use, { type: 'compromised', now, reason })),
    )
    await this.#announcing
    const failed = results.find((result) => result.status === 'rejected')
    if (failed !== undefined) throw failed.reason
  }

  async revokeIdentity(reason: RevocationReason): Promise<void> {
    const revokedAt = this.#components.clock.now()
    this.#identityRevocation = signKeyRevocation(this.#components.identity, {
      use: 'signing',
      sequence: 0,
      kids: [],
      revokedAt,
      until: FOR_EVER,
      reason,
    })
    this.#emitDead('signing', computeKeyId('signing', this.#components.identity.publicKey))
    await this.#components.store.replace(IDENTITY_REVOCATION, this.#identityRevocation)
    this.#announce('revocation', this.#identityRevocation)
    await this.#announcing
  }

  onDead(listener: (use: KeyUse, kid: string) => void): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  onMade(listener: (use: RotatingKeyUse, kid: string) => void): () => void {
    this.#createdListeners.add(listener)
    return () => void this.#createdListeners.delete(listener)
  }

  #emitDead(use: KeyUse, kid: string): void {
    for (const listener of this.#listeners) listener(use, kid)
  }

  /** Loads the stored revocation of this node's identity, if any. A revocation of a previous identity is ignored. */
  async #storedIdentityRevocation(): Promise<Uint8Array | undefined> {
    const stored = await this.#components.store.read(IDENTITY_REVOCATION)
    if (stored === undefined) return undefined
    return verifyKeyRevocation(stored).node === this.#components.identity.id ? stored : undefined
  }

  /** Queues an event for a key chain's state machine. The new state is stored before anything is announced. */
  #send(use: RotatingKeyUse, event: KeyChainEvent): Promise<void> {
    return this.#queue.run(() => this.#step(use, event))
  }

  /**
   * Applies an event to a key chain and runs all its effects, even if some fail, so that a full disk cannot stop an
   * emergency revocation halfway. Failed effects are retried at the next tick.
   */
  async #step(use: RotatingKeyUse, event: KeyChainEvent): Promise<void> {
    const before = this.#chains.get(use) as KeyChainState
    const { state, effects } = stepKeyChain(before, event)
    if (effects.length === 0 && haveSameKeys(before, state)) return
    this.#chains.set(use, state)
    for (const effect of effects) if (effect.type === 'destroy') this.#emitDead(use, effect.kid)
    const failures: unknown[] = []
    const attempt = async (work: () => Promise<void>): Promise<boolean> => {
      try {
        await work()
        return true
      } catch (error) {
        this.#needsRetry.add(use)
        failures.push(error)
        return false
      }
    }
    await attempt(() => saveKeyChain(this.#components.store, state))
    for (const effect of effects) {
      const isDone = await attempt(() => this.#runEffect(use, effect))
      // The previous audit key must sign for its successor, so keep its secret until that exists.
      if (!isDone && use === 'audit' && effect.type === 'make') break
    }
    if (failures.length > 0) throw failures[0]
  }

  async #runEffect(use: RotatingKeyUse, effect: KeyChainEffect): Promise<void> {
    switch (effect.type) {
      case 'make': {
        const seed = this.#components.random.bytes(SEED_BYTES)
        const publicKey = await publicKeyFromSeed(use, seed)
        const kid = computeKeyId(use, publicKey)
        // Store the secret before any peer can encrypt to the key.
        await this.#components.store.replace(secretName(use, kid), seed)
        seed.fill(0)
        if (use === 'audit') await this.#sealLog(effect.previous, kid)
        for (const listener of this.#createdListeners) listener(use, kid)
        const now = this.#components.clock.now()
        return this.#step(use, { type: 'made', now, sequence: effect.sequence, kid, publicKey })
      }
      case 'publish': {
        const key = this.#chains.get(use)?.keys.find(({ kid }) => kid === effect.kid)
        if (key === undefined) return
        // Signing keys are not gossiped: a status list carries its own key's bundle, and the audit log stays local.
        if (!isSigningUse(use)) this.#announce('bundle', this.#signBundle(use, key))
        return this.#audit('key.published', use, { kid: effect.kid })
      }
      case 'revoke': {
        const { sequence, reason } = effect.revocation
        if (use !== 'audit') this.#announce('revocation', this.#signRevocation(use, effect.revocation))
        return this.#audit('key.revoked', use, { sequence, reason })
      }
      case 'destroy': {
        this.#pairs.delete(effect.kid)
        this.#signers.delete(effect.kid)
        await this.#components.store.destroy(secretName(use, effect.kid))
        await this.#step(use, { type: 'secret-gone', kid: effect.kid })
        return this.#audit('key.destroyed', use, { kid: effect.kid })
      }
    }
  }

  /**
   * Signs the audit log with the audit key that is being replaced, unless that key is revoked. A failure does not block the
   * rotation.
   */
  async #sealLog(previous: string | null, next: string): Promise<void> {
    const key = this.#chains.get('audit')?.keys.find(({ kid }) => kid === previous)
    if (key === undefined || key.state === 'compromised') return
    try {
      const signer = await this.#signerOf('audit', key.kid)
      if (signer !== undefined) this.#components.sealLog?.(signer, next)
    } catch (error) {
      this.#components.logger.error({ error: errorText(error) }, 'the log could not be sealed')
    }
  }

  async #signerOf(use: SigningKeyUse, kid: string): Promise<Identity | undefined> {
    const seed = await this.#components.store.read(secretName(use, kid))
    return seed === undefined ? undefined : identityFromSeed(seed)
  }

  async #audit(
    action: 'key.published' | 'key.revoked' | 'key.destroyed',
    use: RotatingKeyUse,
    content: Record<string, string | number>,
  ): Promise<void> {
    await this.#components.audit?.append({
      action,
      subject: 'system',
      outcome: 'done',
      content: { use, ...content },
    })
  }

  async #tick(): Promise<void> {
    for (const use of ROTATING_KEY_USES) {
      // The ring has stopped, and the files may already belong to its successor.
      if (this.#cancels.length === 0) return
      const type = this.#needsRetry.delete(use) ? 'loaded' : 'tick'
      await this.#send(use, { type, now: this.#components.clock.now() }).catch((error: unknown) => {
        this.#components.logger.error({ use, error: errorText(error) }, 'keys could not be rotated')
      })
    }
  }

  /** Announces a key or revocation in the background, so that a slow network cannot delay an emergency revocation. */
  #announce(kind: 'bundle' | 'revocation', document: Uint8Array): void {
    this.#announcing = this.#announcing
      .then(() => this.#components.announcer.announce(kind, document))
      .catch((error: unknown) => {
        this.#components.logger.warn(
          { kind, error: errorText(error) },
          'a key document could not be announced',
        )
      })
  }

  #signBundle(use: RotatingKeyUse, { state: _, ...bundle }: KeyRecord): Uint8Array {
    return signKeyBundle(this.#components.identity, { use, ...bundle })
  }

  #signRevocation(use: RotatingKeyUse, revocation: KeyChainState['revocations'][number]): Uint8Array {
    return signKeyRevocation(this.#components.identity, { use, ...revocation, kids: [...revocation.kids] })
  }

  async #loadPair(use: EncryptionKeyUse, kid: string): Promise<SealingKeyPair> {
    const seed = await this.#components.store.read(secretName(use, kid))
    if (seed === undefined) throw this.#unusable(use, kid, undefined)
    const { pair } = await deriveSealingKeyPair(use, seed)
    seed.fill(0)
    return pair
  }

  #unusable(use: RotatingKeyUse, kid: string, key: KeyRecord | undefined): AskeeError {
    const revoked = this.#chains.get(use)?.revocations.some(({ kids }) => kids.includes(kid)) ?? false
    if (revoked || key?.state === 'compromised') {
      return new AskeeError('keys/key-revoked', `the key ${kid} was revoked; ask for the new one`)
    }
    if (key !== undefined)
      return new AskeeError('keys/key-expired', `the key ${kid} expired; ask for the new one`)
    return new AskeeError('keys/unknown-key', `there is no key ${kid} for ${use}`)
  }
}
