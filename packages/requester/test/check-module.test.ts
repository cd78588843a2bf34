import type { Fuel } from '@askee/core'
import { createMemoryBlockStore } from '@askee/core/testing'
import { ModuleBuilder } from '@askee/wasm/testing'
import { expect, it } from 'vitest'
import { validateTaskModule } from '../src/campaigns/task-module.ts'

it("CMP-3 a module is rejected if its memory guard declares more memory than the campaign's limit", async () => {
  const builder = new ModuleBuilder().memory(1, 16).exportMemory()
  const run = builder.func([], [], [], [])
  const module = builder.exportFunction('run', run).exportFunction('memory_guard_32', run).bytes()
  const check = (pages: number) =>
    validateTaskModule(createMemoryBlockStore(), {
      module,
      resources: { fuel: 1n as Fuel, memoryBytes: pages * 65_536, outputBytes: 1, wallTime: 1 },
    })
  await expect(check(31)).rejects.toMatchObject({ code: 'compute/spec' })
  await expect(check(32)).resolves.toMatchObject({ memory: { max: 16 } })
})
