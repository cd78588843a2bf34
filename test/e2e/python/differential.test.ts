/** Runs generated programs natively and on volunteers, with edits between the runs. docs/internals/testing.md explains it. */
import { execFileSync } from 'node:child_process'
import { cpSync } from 'node:fs'
import { delimiter, dirname, join, resolve } from 'node:path'
import { chooseCaseCount } from '@askee/core/testing'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { raiseNestedSandboxPriority } from '../../../packages/sandbox/test/support/sandbox-priority.ts'
import {
  AgentMeshFixture,
  grantTestConsent,
  TEST_CONSENT_PURPOSE,
  waitForCondition,
} from '../../fixtures/mesh.ts'
import { REPOSITORY_ROOT_PATH } from '../../fixtures/python-folder.ts'
import { parseSeeds } from './differential/draw.ts'
import { type Installation, Researcher } from './differential/researcher.ts'
import { drawScenario } from './differential/scenario.ts'

/** Another built checkout, such as an earlier release's, can take the place of this one. */
const CHECKOUT = resolve(process.env.ASKEE_CHECKOUT ?? REPOSITORY_ROOT_PATH)
/** These have all three forms of a run, and each finds other faults. */
const CI_SEEDS = '13,23,24,26,36,40'
const SEEDS = parseSeeds(process.env.ASKEE_SEEDS ?? chooseCaseCount(CI_SEEDS, '1-200'))

vi.setConfig({ maxConcurrency: 2 })

describe('generated programs', () => {
  const mesh = new AgentMeshFixture()
  let installation: Installation
  let stopRaising: (() => void) | undefined

  beforeAll(async () => {
    const command = join(CHECKOUT, 'apps/cli/bin/askee.js')
    execFileSync(process.execPath, [command, 'runtime'], { stdio: 'pipe' })
    const python = execFileSync('python3', ['-c', 'import sys; print(sys.executable)'], {
      encoding: 'utf8',
    }).trim()
    const env = {
      ...process.env,
      PATH: dirname(python) + delimiter + process.env.PATH,
      // Python would take a module that is edited within a second for unchanged.
      PYTHONDONTWRITEBYTECODE: '1',
    }
    const pythonPackage = join(mesh.directory, 'python')
    cpSync(join(CHECKOUT, 'packages/python/src'), pythonPackage, { recursive: true })
    execFileSync(python, ['-m', 'compileall', '-q', pythonPackage])
    installation = { python, pythonPackage, command, data: join(mesh.directory, 'requester'), env }

    stopRaising = raiseNestedSandboxPriority(1000)
    const requester = await mesh.start('requester', [], [], command)
    await requester.client.createInvitation({ purpose: TEST_CONSENT_PURPOSE, kinds: ['scientific-compute'] })
    for (const name of ['a', 'b']) {
      const volunteer = await mesh.start(name, requester.addresses, [], command)
      // The warning about a consent's end would count as a false alarm, and 200 seeds can take an hour.
      await grantTestConsent(volunteer, requester, {
        ramMbMax: 4096,
        storageGbMax: 4,
        lifetimeMs: 86_400_000,
      })
    }
    await waitForCondition(
      'both are connected',
      async () => (await requester.client.status()).peers.length === 2,
    )
  })
  afterAll(() => {
    stopRaising?.()
    return mesh.stop()
  })

  it.concurrent.for(SEEDS)(
    'WSM-12 seed %i gives the native values, or fails and names the true cause',
    async (seed) => {
      const researcher = new Researcher(drawScenario(seed), installation, mesh.directory)
      const replay = `To replay it, with its files and messages: ASKEE_SEEDS=${seed} npm run test:e2e -- python/differential`
      const violations = await researcher.play()
      if (SEEDS.length === 1) console.log(researcher.transcript.join('\n'))
      const report = violations.map(({ rule, detail }) => `seed ${seed}: ${rule}: ${detail}`)
      expect(violations.length, [...report, replay].join('\n')).toBe(0)
    },
  )
})
