import { availableParallelism } from 'node:os'
import { hardwareRoutes } from '@askee/client'
import { readHardwareSummary } from '@askee/idle/profile'
import { calculateSlotLimits } from '@askee/worker'
import { defineFeature } from '../../runtime/feature.ts'
import { countAllowedProcessors, usableMemoryBytes } from '../compute/slots.ts'
import { governorFeature } from '../governor/feature.ts'

/** What this machine would give to a project. */
export const hardwareFeature = defineFeature({
  needs: [governorFeature],
  routes: hardwareRoutes,
  handlers: ({ init, governorService: { rulesService } }) => ({
    async hardware() {
      const { model, memoryBytes: totalBytes, hasBattery } = await readHardwareSummary()
      const { away, here, awayAfter } = rulesService.rules()
      const total = availableParallelism()
      const allowed = (percent: number): number =>
        countAllowedProcessors({ processors: total, slots: init.slots }, percent, 100)
      const usable = usableMemoryBytes()
      const allowedBytes =
        init.slots === 'by-rules' ? calculateSlotLimits(away, total, usable).memoryBytes : usable
      return {
        processors: { model, total, away: allowed(away), here: allowed(here) },
        memory: { totalBytes, allowedBytes },
        hasBattery,
        awayAfter: rulesService.signals().input === 'nobody' ? null : awayAfter,
      }
    },
  }),
})
