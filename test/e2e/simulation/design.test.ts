import { DESIGN_STEPS } from '@askee/client'
import { locateNativeBinaries } from '@askee/sandbox'
import { expect, it } from 'vitest'
import { askee } from '../../fixtures/askee.ts'

it('SIM-4 SIM-6 npm run simulate shows every mechanism of the design with default options', async ({
  skip,
}) => {
  const { code, stdout } = await askee(['simulate', '--design-by-default'])
  const hasSandbox = !('missing' in locateNativeBinaries())
  const marked = DESIGN_STEPS.map((name) => `${name !== 'sandbox' || hasSandbox ? '✓' : '?'} ${name}`)
  expect(stdout.match(/^[✓?✗] \w+/gm), stdout).toEqual(marked)
  expect(code).toBe(0)
  skip(!hasSandbox, 'the step for the sandbox needs the native programs')
})
