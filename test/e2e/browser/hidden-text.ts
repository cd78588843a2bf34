import { readFileSync } from 'node:fs'
import type { Page } from 'playwright-core'
import { transformSync } from 'rolldown/utils'

const SOURCE = readFileSync(new URL('../../../apps/dashboard/src/hidden-text.ts', import.meta.url), 'utf8')
const { code } = transformSync('hidden-text.ts', SOURCE.replace('export ', ''))

/** Lists the texts of any page that are cut off or covered. */
export function findHiddenText(page: Page): Promise<string[]> {
  return page.evaluate(`(() => { ${code}; return findHiddenText() })()`)
}
