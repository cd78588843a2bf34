/** `@askee/core` without the logger, which needs threads. */
import { performance } from 'node:perf_hooks'

export * from '../../../../packages/core/src/adapters/disk-space.ts'
export * from '../../../../packages/core/src/adapters/lock-host.ts'
export * from '../../../../packages/core/src/adapters/rename.ts'
export * from '../../../../packages/core/src/adapters/system.ts'
export * from '../../../../packages/core/src/browser.ts'

if (!('performance' in globalThis)) Object.assign(globalThis, { performance })
if (!('at' in [])) {
  Object.defineProperty(Array.prototype, 'at', {
    value(this: unknown[], index: number): unknown {
      return this[index < 0 ? this.length + index : index]
    },
  })
}
