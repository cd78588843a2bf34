import { type Digest, isDigest } from '@askee/core'
import type { RequesterComponents } from '@askee/requester'
import { z } from 'zod'
import type { AgentContext } from '../../runtime/context.ts'
import { openDisposableStateFile } from '../../runtime/state-files.ts'

const indexSchema = z.array(z.strictObject({ key: z.string(), block: z.custom<Digest>(isDigest) }))

/** Gives the referee its index of metered modules, and read access to those of `askee run --local`. */
export function openMeteredModules(base: AgentContext): NonNullable<RequesterComponents['meteredModules']> {
  const file = openDisposableStateFile(base, 'metered-modules', indexSchema)
  return {
    readIndex: () => file.read() ?? [],
    writeIndex: file.write,
    async findLocal(key) {
      const { findMeteredModule } = await import('@askee/jobs/converted')
      return findMeteredModule(key)
    },
  }
}
