import { DEFAULT_RUN_OPTIONS, planJob } from '@askee/jobs'
import { expect, it, vi } from 'vitest'
import { createResearcherFixture } from './run-command.ts'

it.each(['(2.5)', '2.5-', '<0.5'])('CMP-11 warns about %s in a column of numbers', async (cell) => {
  const { at } = await createResearcherFixture({ 't.csv': `sample,dose\na,1\nb,${cell}\n` })
  const emit = vi.fn()
  const options = { ...DEFAULT_RUN_OPTIONS, params: at('t.csv') }
  await planJob(at('p.wasm'), ['{dose}'], options, { emit, root: at('.'), usesStdio: false })
  expect(emit).toHaveBeenCalledWith(expect.objectContaining({ code: 'number-format' }))
})
