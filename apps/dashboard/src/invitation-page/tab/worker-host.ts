import type { HostedWorkerEvent, TabEvent } from './protocol.ts'

/**
 * Starts the workers that the node requests, and forwards their messages. The node does not start them itself, because
 * `new Worker` inside a worker sometimes never returns in Firefox 153.
 * @returns a function that terminates them all
 */
export function hostWorkers(node: Worker): () => void {
  const workers = new Set<Worker>()
  node.addEventListener('message', ({ data: request, ports: [port] }: MessageEvent<TabEvent>) => {
    if (request.type !== 'spawn' || port === undefined) return
    const worker = new Worker(request.url)
    workers.add(worker)
    worker.onmessage = ({ data }) => port.postMessage({ data } satisfies HostedWorkerEvent, buffersOf(data))
    worker.onerror = (event) => {
      event.preventDefault()
      port.postMessage({ error: event.message ?? 'the worker did not start' } satisfies HostedWorkerEvent)
    }
    port.onmessage = ({ data }) => {
      if (data !== null) return worker.postMessage(data, buffersOf(data))
      worker.terminate()
      workers.delete(worker)
      port.close()
    }
  })
  return () => {
    for (const worker of workers) worker.terminate()
  }
}

/** The buffers of a message, which can be moved instead of copied. */
function buffersOf(message: object): ArrayBuffer[] {
  return Object.values(message).flatMap((value) => (value?.buffer instanceof ArrayBuffer ? value.buffer : []))
}
