import type { RequesterComponents } from '@askee/compute'
import { type Digest, isDigest } from '@askee/core'
import { openStateFile } from '@askee/data-directory'
import { z } from 'zod'
import type { AgentContext } from '../../runtime/context.ts'

const indexSchema = z.array(z.strictObject({ key: z.string(), block: z.custom<Digest>(isDigest) }))

/** Gives the referee its index of metered modules, and read access to those of `askee run --local`. */
export function openMeteredModules(base: AgentContext): NonNullable<RequesterComponents['meteredModules']> {
  const file = openStateFile(base, 'metered-modules', indexSchema)
  return {
    readIndex() {
      const entries = file.read()
      return Array.isArray(entries) ? entries : []
    },
    writeIndex: (entries) => file.write(entries),
    async findLocal(module, memoryBytes) {
      const { findMeteredModule } = await import('@askee/jobs/converted')
      return findMeteredModule(module, memoryBytes)
    },
  }
}
