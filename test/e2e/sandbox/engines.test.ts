import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { askee, runAskeeInReusedProcess } from '../../fixtures/askee.ts'
import { AgentMeshFixture, TEST_CONSENT_PURPOSE } from '../../fixtures/mesh.ts'
import { type CompiledTestModules, compileModules } from '../../fixtures/modules.ts'

const mesh = new AgentMeshFixture()
let modules: CompiledTestModules
beforeAll(async () => {
  modules = await compileModules(['echo'])
})
afterEach(() => mesh.stop())
afterAll(() => modules.remove())

describe('askee submit', () => {
  it('CMP-3 CMP-5 passes the engine diversity and replication options to the agent', async () => {
    const { client } = await mesh.host('requester', [], { executor: 'portable' })
    const submit = [
      'submit',
      modules.path('echo'),
      '--data',
      join(mesh.directory, 'requester'),
      '--purpose',
      TEST_CONSENT_PURPOSE,
      '--json',
    ]
    const asked = async (...args: string[]): Promise<string[]> => {
      const { code, stdout, stderr } = await askee([...submit, ...args])
      expect(code, stderr).toBe(0)
      const { engines, assurance } = await client.campaign(JSON.parse(stdout).campaign)
      return [engines, assurance]
    }
    expect(await asked('--engines', 'diverse')).toEqual(['diverse', 'strict'])
    expect(await asked('--engines', 'any', '--assurance', 'adaptive')).toEqual(['any', 'adaptive'])
    expect(await asked()).toEqual(['any', 'strict'])
    expect((await runAskeeInReusedProcess([...submit, '--engines', 'many'])).code).toBe(2)
    expect((await runAskeeInReusedProcess([...submit, '--assurance', 'blind'])).code).toBe(2)
  })
})

describe('askee jobs', () => {
  it('CLI-1 CMP-2 cancels a campaign by id prefix, and the cancellation survives kill -9', async () => {
    const { kill } = await mesh.start('requester', [], ['--executor', 'portable'])
    const at = ['--data', join(mesh.directory, 'requester')]
    const json = async (...args: string[]) => {
      const { code, stdout } = await runAskeeInReusedProcess([...args, ...at, '--json'])
      return { code, output: JSON.parse(stdout) }
    }
    const { output } = await json('submit', modules.path('echo'), '--purpose', TEST_CONSENT_PURPOSE)
    const start = output.campaign.slice(0, 8)
    const cancelled = await json('jobs', 'cancel', start, '--reason', 'a wrong input')
    expect(cancelled).toMatchObject({
      code: 0,
      output: { id: output.campaign, state: 'cancelled', cancelled: 'a wrong input' },
    })
    expect((await json('jobs', 'story', start, '0')).output).toMatchObject({
      events: [{ type: 'undecidable' }],
      gap: null,
    })
    const story = async () => (await runAskeeInReusedProcess(['jobs', 'story', start, '0', ...at])).stdout
    expect(await story()).toMatch(/this computer +decided: no result .*a wrong input/)
    expect((await json('jobs', 'story', start, '1')).output.error.code).toBe('compute/unknown-task')
    await kill()
    const { client } = await mesh.host('requester', [], { executor: 'portable' })
    expect(await client.campaigns()).toMatchObject([
      { id: output.campaign, state: 'cancelled', undecided: 1 },
    ])
    expect((await client.status()).campaigns).toEqual({ running: [], over: 1 })
    expect(await story()).toMatch(/^The agent restarted at /)
    // Waiting commands are notified. Cancelling twice succeeds; cancelling an unknown campaign fails.
    const results = await runAskeeInReusedProcess(['results', start, ...at])
    expect(results.code).toBe(1)
    expect(results.stdout).toContain('cancelled: a wrong input')
    expect((await askee(['jobs', ...at])).stdout).toMatch(new RegExp(`^${start}.* cancelled `, 'm'))
    expect((await json('jobs', 'cancel', output.campaign)).code).toBe(0)
    expect((await json('jobs', 'cancel', 'ffff')).output.error.code).toBe('compute/unknown-campaign')
  })
})
