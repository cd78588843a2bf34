import { DESIGN_STEPS } from '@askee/client'
import { expect, it } from 'vitest'
import { askee } from '../../fixtures/askee.ts'

it('SIM-4 npm run simulate shows every mechanism of the design', async () => {
  const { code, stdout } = await askee(['simulate', '--design-by-default'])
  const isLauncherChecked = stdout.includes('the launcher refused a file')
  const marked = DESIGN_STEPS.map((name) => `${name !== 'sandbox' || isLauncherChecked ? '✓' : '?'} ${name}`)
  expect(stdout.match(/^[✓?✗] \w+/gm), stdout).toEqual(marked)
  expect(code).toBe(0)
})
