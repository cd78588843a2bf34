import type { NodeId } from '@askee/core'

interface Queue {
  concurrency: number
  running: number
  readonly waiting: (() => void)[]
}

/**
 * Lowers the peer's limit to one request at a time, until all running and queued requests to that peer have finished. Resolves
 * when the caller's request is the only one running.
 * @returns whether the caller had to wait for other requests
 * @throws the abort reason, if the signal aborts during the wait
 */
export type ExclusiveAccessAcquirer = () => Promise<boolean>

/** Limits concurrent requests to each peer, in FIFO order. Unlike with a plain semaphore, a request can become exclusive. */
export class PeerSemaphore {
  readonly #concurrency: number
  readonly #queues = new Map<NodeId, Queue>()

  constructor(concurrency: number) {
    this.#concurrency = concurrency
  }

  /**
   * Runs `work` once the peer has a free slot.
   * @throws the error of `work`, or the signal's reason if it aborts during the wait
   */
  async run<T>(
    peer: NodeId,
    signal: AbortSignal | undefined,
    work: (runExclusively: ExclusiveAccessAcquirer) => Promise<T>,
  ): Promise<T> {
    signal?.throwIfAborted()
    const queue = this.#queues.get(peer) ?? { concurrency: this.#concurrency, running: 0, waiting: [] }
    this.#queues.set(peer, queue)
    if (queue.running < queue.concurrency) queue.running++
    else await acquireSlot(queue, signal, 'last')
    let hasSlot = true
    const runExclusively = async (): Promise<boolean> => {
      queue.concurrency = 1
      if (queue.running === 1) return false
      hasSlot = false
      queue.running--
      await acquireSlot(queue, signal, 'first')
      hasSlot = true
      return true
    }
    try {
      return await work(runExclusively)
    } finally {
      if (hasSlot) this.#release(peer, queue)
    }
  }

  #release(peer: NodeId, queue: Queue): void {
    queue.running--
    while (queue.running < queue.concurrency) {
      const next = queue.waiting.shift()
      if (next === undefined) break
      queue.running++
      next()
    }
    if (queue.running === 0) this.#queues.delete(peer)
  }
}

/** Resolves when a slot is handed to the caller. */
async function acquireSlot(
  queue: Queue,
  signal: AbortSignal | undefined,
  position: 'first' | 'last',
): Promise<void> {
  signal?.throwIfAborted()
  const { promise, resolve, reject } = Promise.withResolvers<void>()
  const onAbort = (): void => {
    const at = queue.waiting.indexOf(resolve)
    // The slot was just handed over. The work itself sees the abort and releases the slot.
    if (at < 0) return
    queue.waiting.splice(at, 1)
    reject(signal?.reason)
  }
  if (position === 'first') queue.waiting.unshift(resolve)
  else queue.waiting.push(resolve)
  signal?.addEventListener('abort', onAbort, { once: true })
  await promise.finally(() => signal?.removeEventListener('abort', onAbort))
}
