import { AskeeError, type AuditSink, type Clock, decode, encode, SerialQueue } from '@askee/core'
import type { KeyRing } from '../hierarchy/key-ring.ts'
import type { KeyStore } from '../key-store/index.ts'
import { ERROR_MESSAGE_TYPE } from '../sealing/error-reply.ts'
import {
  type EnvelopeOpener,
  type OpenedMessage,
  type ReplayProtectionMode,
  withSender,
} from '../sealing/opener.ts'
import type { EncryptionLayers, EnvelopeSealer, OutgoingPlaintextMessage } from '../sealing/sealer.ts'
import { verifyAlert } from './alert.ts'
import {
  INITIAL_PARANOID_STATE,
  isCriticalConversation,
  type ParanoidEffect,
  type ParanoidEvent,
  type ParanoidModeRules,
  type ParanoidState,
  stateSchema,
  stepParanoidMode,
} from './machine.ts'

const STATE_NAME = 'paranoid-mode'
const MAX_STATE_BYTES = 256

export interface SecureMessagingComponents {
  readonly sealer: EnvelopeSealer
  readonly opener: EnvelopeOpener
  readonly keyRing: Pick<KeyRing, 'emergency'>
  /** Persists the mode across restarts. */
  readonly store: KeyStore
  readonly clock: Clock
  readonly audit?: AuditSink
  /** Called when conversations that are not critical are suspended or resumed. */
  readonly onFreeze?: (state: 'frozen' | 'thawed') => void
}

/** Encrypts and decrypts envelopes. Paranoid mode adds a second encryption layer and allows only critical conversations. */
export interface SecureMessaging {
  readonly mode: () => ParanoidState['mode']
  /** The sequence number of the last accepted alert, or 0. */
  readonly lastAlert: () => number
  /** Returns the sequence number for a new alert: the current time, or the last alert's number plus one if that is higher. */
  readonly nextAlert: () => number
  /**
   * Signs and encrypts a message.
   * @param atLeast the minimum number of encryption layers. Pass `double` if the recipient requires two although this node is not
   *   in paranoid mode
   * @throws AskeeError `paranoid/frozen`, and what `EnvelopeSealer.seal` throws
   */
  seal(message: OutgoingPlaintextMessage, atLeast?: EncryptionLayers): Promise<Uint8Array>
  /**
   * Opens an envelope if the current mode allows it.
   * @throws AskeeError `paranoid/frozen`, `paranoid/single-layer`, and what `EnvelopeOpener.open` throws
   */
  open(received: Uint8Array, freshness?: ReplayProtectionMode): Promise<OpenedMessage>
  /**
   * Applies a signed alert. Entering paranoid mode revokes and replaces all rotating keys.
   * @throws AskeeError with an AlertErrorCode, `codec/*` or `signature/*`
   */
  alert(bytes: Uint8Array): Promise<void>
}

/** Opens `SecureMessaging` in the stored mode, normal or paranoid, and completes a mode switch that a crash interrupted. */
export async function openSecureMessaging(
  components: SecureMessagingComponents,
  rules: ParanoidModeRules,
): Promise<SecureMessaging> {
  const { sealer, opener, keyRing, store, clock, audit, onFreeze } = components
  const stored = await store.read(STATE_NAME)
  let state: ParanoidState =
    stored === undefined ? INITIAL_PARANOID_STATE : decode(stored, stateSchema, MAX_STATE_BYTES)
  const queue = new SerialQueue()

  const runEffect = async (effect: ParanoidEffect): Promise<void> => {
    switch (effect.type) {
      case 'refused':
        throw new AskeeError(effect.code, 'the alert is refused; nothing changed')
      case 'freeze':
        return onFreeze?.('frozen')
      case 'thaw':
        return onFreeze?.('thawed')
      case 'rotate-emergency':
        await keyRing.emergency('paranoid')
        return step({ type: 'rotated' })
    }
  }
  const step = async (event: ParanoidEvent): Promise<void> => {
    const next = stepParanoidMode(state, event, rules)
    if (next.state !== state) {
      // Store it first, so that a crash cannot restore the previous mode.
      await store.replace(STATE_NAME, encode(next.state))
      const changed = next.state.mode !== state.mode
      state = next.state
      if (changed) await recordInAudit(state)
    }
    for (const effect of next.effects) await runEffect(effect)
  }
  const recordInAudit = async ({ mode, sequence }: ParanoidState): Promise<void> => {
    const action = mode === 'paranoid' ? 'paranoid.entered' : 'paranoid.left'
    await audit?.append({ action, subject: 'system', outcome: 'done', content: { sequence } })
  }
  const assertAllowed = (conv: string): void => {
    if (state.mode === 'normal' || isCriticalConversation(conv, rules)) return
    throw new AskeeError('paranoid/frozen', `${conv} is frozen while this computer is in paranoid mode`)
  }

  await step({ type: 'loaded' })
  return {
    mode: () => state.mode,
    lastAlert: () => state.sequence,
    nextAlert: () => Math.max(state.sequence + 1, clock.now()),
    async seal(message, atLeast = 'single') {
      assertAllowed(message.conv)
      return sealer.seal(message, state.mode === 'paranoid' ? 'double' : atLeast)
    },
    async open(received, freshness = 'by-clock') {
      const opened = await opener.open(received, freshness)
      const { conv, typ, layers } = opened
      try {
        assertAllowed(conv)
        // Error replies may have one layer, because the second may be what failed.
        if (state.mode === 'paranoid' && layers === 'single' && typ !== ERROR_MESSAGE_TYPE) {
          throw new AskeeError('paranoid/single-layer', 'this computer accepts only messages with two layers')
        }
      } catch (error) {
        throw withSender(error, opened)
      }
      return opened
    },
    alert: (bytes) => queue.run(() => step({ type: 'alert', ...verifyAlert(bytes), now: clock.now() })),
  }
}
