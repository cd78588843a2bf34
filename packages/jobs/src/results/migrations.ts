/** What turns the output folders of earlier releases into today's. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { orUndefined } from '@askee/core'

/**
 * Format 2 kept the run record as one JSON object. Returns its entries as lines of today's record, unchecked. They precede that
 * record's own lines. The file is never changed, so a folder may be read-only.
 */
export function readEarlierEntries(directory: string): unknown[] {
  const path = join(directory, '.askee-run.json')
  if (!existsSync(path)) return []
  const text = readFileSync(path, 'utf8')
  return Object.entries(orUndefined(() => JSON.parse(text)) ?? {})
}
