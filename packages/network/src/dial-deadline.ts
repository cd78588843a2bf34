import { AskeeError, type Milliseconds } from '@askee/core'
import { DIAL_TIMEOUT_MS, MAX_DIAL_TIME_MS } from './defaults.ts'
import type { MeshParts } from './parts.ts'

/** The progress events of libp2p that follow a response of the peer or its relay. */
const RESPONSE_EVENTS =
  /^(upgrader:|connection:open(ed)?-stream|circuit-relay:(open-hop-stream|write-connect-message)|webrtc:read-)/
/** A step may take this many times as long as the slowest step so far. Steps take one to three round trips. */
const STEP_FACTOR = 4
/** The event after which ICE, DTLS and SCTP connect without further events, and the number of steps that this counts as. */
const WEBRTC_HANDSHAKE = { event: 'webrtc:read-ice-candidates', steps: 3 }

/** The options through which libp2p's dials and streams are cancelled and report their progress. */
export interface DialProgressOptions {
  readonly signal: AbortSignal
  onProgress(event: { readonly type: string }): void
}

interface CallerOptions {
  readonly signal?: AbortSignal | undefined
  readonly onProgress?: DialProgressOptions['onProgress']
}

/**
 * Starts a timeout that restarts with each step of a handshake, and grows with the round trip. A dead address thus fails after
 * `timeout`, and a distant peer gets up to `MAX_DIAL_TIME_MS`.
 */
export function startDialDeadline(
  { clock, timers }: MeshParts<'clock' | 'timers'>,
  timeout: Milliseconds,
  caller: CallerOptions,
): { readonly options: DialProgressOptions; clear(): void } {
  const controller = new AbortController()
  const onAbort = (): void => controller.abort(caller.signal?.reason)
  if (caller.signal?.aborted) onAbort()
  caller.signal?.addEventListener('abort', onAbort, { once: true })
  const expire = (): void => controller.abort(new AskeeError('mesh/unreachable', 'timeout while connecting'))
  let stepStart = clock.monotonic()
  const end = stepStart + MAX_DIAL_TIME_MS
  let stepTimeout = timeout
  let cancel: (() => void) | undefined = timers.after(timeout, expire)
  const onProgress: DialProgressOptions['onProgress'] = (event) => {
    caller.onProgress?.(event)
    if (cancel === undefined || !RESPONSE_EVENTS.test(event.type)) return
    const now = clock.monotonic()
    stepTimeout = Math.max(stepTimeout, STEP_FACTOR * (now - stepStart))
    stepStart = now
    const steps = event.type === WEBRTC_HANDSHAKE.event ? WEBRTC_HANDSHAKE.steps : 1
    cancel()
    cancel = timers.after(Math.max(0, Math.min(steps * stepTimeout, end - now)), expire)
  }
  return {
    options: { signal: controller.signal, onProgress },
    clear(): void {
      cancel?.()
      cancel = undefined
      caller.signal?.removeEventListener('abort', onAbort)
    },
  }
}

/** Runs a dial under `startDialDeadline`. */
export async function withDialDeadline<T>(
  parts: MeshParts<'clock' | 'timers'>,
  dial: (options: DialProgressOptions) => Promise<T>,
  caller: CallerOptions = {},
  timeout: Milliseconds = DIAL_TIMEOUT_MS,
): Promise<T> {
  caller.signal?.throwIfAborted()
  const { options, clear } = startDialDeadline(parts, timeout, caller)
  try {
    return await dial(options)
  } finally {
    clear()
  }
}
