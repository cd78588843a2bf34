import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { REFERENCE_PAGE, renderCommandReference } from '../../../scripts/command-reference.ts'

it('CLI-1 the command reference matches the definitions of the commands', () => {
  const remedy = 'the page is outdated; run: npx node scripts/command-reference.ts'
  expect(readFileSync(REFERENCE_PAGE, 'utf8'), remedy).toBe(renderCommandReference())
})
