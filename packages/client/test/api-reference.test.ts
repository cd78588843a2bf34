import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { REFERENCE_PAGE, renderApiReference } from '../../../scripts/api-reference.ts'

it('DSH-2 the API reference matches the route table', () => {
  const remedy = 'the page is outdated; run: npx node scripts/api-reference.ts'
  expect(readFileSync(REFERENCE_PAGE, 'utf8'), remedy).toBe(renderApiReference())
})
