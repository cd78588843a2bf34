/** The variant of `child/platform.cjs` for browsers. */
import { isNextPossible } from './pipes.ts'

const MEMORY_SECTION = 5
/** Globals that lead to the network, to storage or to other workers. */
const CAPABILITIES =
  /^(fetch|importScripts|navigator|indexedDB|caches|fonts|FontFace|EventSource|XMLHttpRequest|BroadcastChannel|Notification|(Shared)?Worker|Web(Socket|Transport).*|webkit.*)$/

/** A task can call only its five imports. Removing the worker's capabilities guards against a mistake in those. */
export async function start(): Promise<void> {
  for (let scope: object | null = globalThis; scope !== null; scope = Object.getPrototypeOf(scope)) {
    for (const name of Object.getOwnPropertyNames(scope))
      if (CAPABILITIES.test(name)) Reflect.deleteProperty(scope, name)
  }
  await isNextPossible()
}

/**
 * Lowers the maximum of the module's first memory, in place. The instrumented code still has the original maximum, so it reports
 * a failed growth as a fault of this node.
 */
export function configureEngine(module: Uint8Array, maxPages: number): void {
  let at = 8
  const readLeb = (): number => {
    const byte = module[at++] as number
    return byte >= 0x80 ? (byte & 0x7f) + 0x80 * readLeb() : byte
  }
  // The executor has checked that the module has a memory with a maximum.
  while (module[at++] !== MEMORY_SECTION) {
    const size = readLeb()
    at += size
  }
  for (const _field of ['size', 'count', 'flags', 'minimum']) readLeb()
  const first = at
  const pages = Math.min(readLeb(), maxPages)
  for (let i = first; i < at; i++) module[i] = ((pages >> (7 * (i - first))) & 0x7f) | (i < at - 1 ? 0x80 : 0)
}

/** Browsers report no resource usage. The node estimates it. */
export function writeUsage(): void {}

/** A browser collects its garbage by itself. */
export function releaseTask(): void {}
