/** Both engines reserve gigabytes of addresses for each memory, which `ulimit -v` may forbid. Clusters often set it. */
import { readFileSync } from 'node:fs'
import { orUndefined } from '@askee/core'
import { GIB } from '@askee/core/units'

/** wasmtime reserves 4 GiB for each of a task's two memories, beside its code and stack. */
const WASMTIME_BYTES = 10 * GIB
/** V8 reserves over 8 GiB for each memory, unless it checks bounds in code. Node checks only that the first one fits. */
const V8_BYTES = 64 * GIB

/** The limit that this process's children inherit, in bytes. It is infinite if it is unknown. */
function readAddressSpaceLimit(): number {
  const limits = orUndefined(() => readFileSync('/proc/self/limits', 'utf8')) ?? ''
  return Number(/^Max address space\s+(\d+)/m.exec(limits)?.[1] ?? Number.POSITIVE_INFINITY)
}

/** Returns the reason if the limit is too low for wasmtime's tasks. */
export function findWasmtimeAddressProblem(): string | undefined {
  const limit = readAddressSpaceLimit()
  if (limit >= WASMTIME_BYTES) return undefined
  return `wasmtime needs ${WASMTIME_BYTES / GIB} GiB of address space, and ulimit -v allows ${(limit / GIB).toFixed(1)}`
}

/** The Node flags that keep V8's memories within the limit. */
export function addressSpaceFlags(): string[] {
  return readAddressSpaceLimit() < V8_BYTES ? ['--disable-wasm-trap-handler'] : []
}
