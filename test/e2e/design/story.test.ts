import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { chooseCaseCount } from '@askee/core/testing'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { raiseNestedSandboxPriority } from '../../../packages/sandbox/test/support/sandbox-priority.ts'
import { SimulatedInternet } from '../../fixtures/internet/internet.ts'
import { compileModules } from '../../fixtures/modules.ts'
import { installPackage } from '../../fixtures/package.ts'
import { buildReleasedVersion, releasedVersionSkipReason } from '../../fixtures/released.ts'
import { canAdvance } from './story/model.ts'
import { KINDS, listOpeningSteps, updateModel } from './story/steps.ts'
import { drawStory, listKinds, runStory, SHORT_SEED, type StoryOptions } from './story/story.ts'

const SOAK_SEEDS = Array.from({ length: 20 }, (_, i) => i + 1)
const SEEDS = process.env.ASKEE_SEEDS?.split(',').map(Number) ?? chooseCaseCount([SHORT_SEED], SOAK_SEEDS)
const IS_REPLAY = process.env.ASKEE_SEEDS !== undefined

// A story mostly waits for timers.
vi.setConfig({ maxConcurrency: 3 })

it('SIM-7 the soak run has every kind of step, and each story has its kinds and lets its job finish', () => {
  expect(new Set(SOAK_SEEDS.flatMap(listKinds))).toEqual(new Set(KINDS))
  for (const seed of [SHORT_SEED, ...SOAK_SEEDS]) {
    const { model, steps } = drawStory(seed)
    const missing = new Set(listKinds(seed))
    for (const step of listOpeningSteps(model).flat()) updateModel(model, step)
    if (model.isUpgradedFirst) missing.delete('upgrade the project')
    for (const [kind, step] of steps) {
      missing.delete(kind)
      updateModel(model, step)
    }
    expect([seed, [...missing], canAdvance(model)]).toEqual([seed, [], true])
  }
})

describe.skipIf(SimulatedInternet.skipReason() ?? releasedVersionSkipReason())('people in homes', () => {
  let options: StoryOptions
  let stopRaising: (() => void) | undefined

  beforeAll(async () => {
    const modules = await compileModules(['echo'])
    options = {
      echo: readFileSync(modules.path('echo')),
      current: join(installPackage(), 'bin/askee'),
      released: (await buildReleasedVersion()).main,
    }
    modules.remove()
    stopRaising = raiseNestedSandboxPriority(1000)
  })
  afterAll(() => stopRaising?.())

  it.concurrent.for(SEEDS)(
    'SIM-7 seed %i widens no right, shrinks no backup, explains truly, and ends with a record that verifies',
    (seed) =>
      runStory(seed, { ...options, onStep: (text) => IS_REPLAY && console.log(`seed ${seed}: ${text}`) }),
  )
})
