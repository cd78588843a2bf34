import { readFileSync } from 'node:fs'
import { expect, it, onTestFinished } from 'vitest'
import { ASKEE } from '../../fixtures/internet/agents.ts'
import { acceptInvitation, Deployment } from '../../fixtures/internet/deployment.ts'
import { SimulatedInternet } from '../../fixtures/internet/internet.ts'
import type { RunningAgent } from '../../fixtures/mesh.ts'
import { compileModules } from '../../fixtures/modules.ts'
import { buildReleasedVersion, releasedVersionSkipReason } from '../../fixtures/released.ts'

const PATIENCE = { timeout: 180_000, interval: 250 }

it.skipIf((releasedVersionSkipReason() ?? SimulatedInternet.skipReason()) !== undefined)(
  'NET-1 PER-2 volunteers of the last release and this version vote together, and hold each other’s fragments',
  async () => {
    const released = await buildReleasedVersion()
    const modules = await compileModules(['echo'])
    const deployment = new Deployment({ command: ASKEE, homes: 2 })
    onTestFinished(async () => {
      await deployment.remove()
      modules.remove()
    })
    const project = await deployment.serve()
    const work = { purpose: 'A survey', kind: 'scientific-compute' } as const
    const { link } = await project.client.createInvitation({ purpose: work.purpose, kinds: [work.kind] })
    const volunteers: RunningAgent[] = []
    for (const [i, command] of [ASKEE, released.main].entries()) {
      volunteers.push(await deployment.agents.launch(`home${i + 1}`, [command, 'agent', '--unattended']))
      await acceptInvitation(volunteers[i] as RunningAgent, link)
    }

    // Both answers must match.
    const { id } = await project.client.submit({
      ...work,
      module: await project.client.putBlock(readFileSync(modules.path('echo'))),
      inputs: [{ base64: btoa('word') }],
      resources: { fuel: '1000000', memoryBytes: 65_536, outputBytes: 1024, wallTimeMs: 60_000 },
      f: 1,
      assurance: 'audited',
      deadlineMs: 3_600_000,
      minReputation: 0,
    })
    expect((await project.client.wait(id)).tasks[0]?.result?.output).toBe(btoa('word'))

    const holdersOf = async ({ client }: RunningAgent): Promise<string[]> =>
      (await client.personality()).fragments.own.find(({ kind }) => kind === 'core')?.holders ?? []
    const [current, old] = volunteers as [RunningAgent, RunningAgent]
    await expect
      .poll(() => holdersOf(current), PATIENCE)
      .toEqual(expect.arrayContaining([project.node, old.node]))
    await expect.poll(() => holdersOf(old), PATIENCE).toContain(current.node)
    expect((await old.client.recoveryCode()).holders).toContain(project.node)
  },
)
