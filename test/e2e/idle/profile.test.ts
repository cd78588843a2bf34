import { join } from 'node:path'
import { afterEach, describe, expect, it } from 'vitest'
import { askee } from '../../fixtures/askee.ts'
import { AgentMeshFixture } from '../../fixtures/mesh.ts'

const mesh = new AgentMeshFixture()
afterEach(() => mesh.stop())

describe('askee profile', () => {
  it('PRO-1 GOV-2 reports the hardware, the presence sensors and the task speed without an agent', async () => {
    const begun = performance.now()
    const { code, stdout, stderr } = await askee(['profile', '--json', '--data', '/nowhere'], { DISPLAY: '' })
    expect([code, stderr]).toEqual([0, ''])
    const profile = JSON.parse(stdout)
    expect(profile).toMatchObject({
      agent: 'not-running',
      hardware: { processor: { threads: expect.any(Number) }, memoryBytes: expect.any(Number) },
      executor: { engine: expect.stringMatching(/^(wasmtime|v8)$/), tier: expect.any(String) },
      problem: null,
    })
    const { signals, speed } = profile
    if (process.platform === 'linux') expect(signals.sources).toMatchObject([{ name: 'logind' }])
    // The task uses about 11 billion fuel, which takes more than 10 ms on any machine.
    expect(speed.fuelPerSecond * speed.seconds).toBeGreaterThan(9e9)
    expect(speed.seconds).toBeGreaterThan(0.01)
    expect(speed.seconds).toBeLessThan((performance.now() - begun) / 1000)
  })

  it('PRO-1 CLI-1 prints the running agent’s profile, measured with the engine that this agent uses', async () => {
    await mesh.host('node', [], { executor: 'portable' })
    const { code, stdout } = await askee(['profile', '--data', join(mesh.directory, 'node')])
    expect(code).toBe(0)
    for (const line of [
      /^processor {4}.*\d+ cores?, \d+ threads?/m,
      /^tasks {8}v8 \d.*containment "process"$/m,
      /^speed {8}[\d.]+ billion fuel a second on one processor, in a task of \d+\.\d s$/m,
      /^The running agent sees:$/m,
      /^you {10}not checked: the agent runs unattended$/m,
    ]) {
      expect(stdout).toMatch(line)
    }
  })
})
