import { spawn } from 'node:child_process'
import { expect, it } from 'vitest'
import { Testbed } from '../src/simulate/design/testbed.ts'
import type { SimulatedFleet } from '../src/simulate/fleet.ts'

it('SIM-4 sends nothing to a killed machine whose channel has not closed yet', async () => {
  const child = spawn(process.execPath, ['-e', 'process.on("message", () => {})'], {
    stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
  })
  const fleet = { launchProgram: async () => ({ agent: { name: 'volunteer 1' }, child }) }
  const bed = new Testbed(fleet as unknown as SimulatedFleet, 'portable', new AbortController().signal)
  const machine = await bed.launch('volunteer', '1')
  expect(machine.isAlive()).toBe(true)

  const killed = machine.kill()

  expect(child.connected).toBe(true)
  await expect(bed.skip(1)).resolves.toBeUndefined()
  await killed
})
