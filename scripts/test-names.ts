import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'

/** A test whose name begins with a requirement number. */
export interface RequirementTest {
  readonly requirement: string
  readonly name: string
  readonly file: string
}

const TITLE = /\b(?:it|test)(?:\.\w+(?:\([^)]*\))?)*\(\s*(['"`])((?:\\.|(?!\1)[^\\])*)\1/g
const NUMBER = /^([A-Z]{3}-\d+)\b/

/** Lists tracked files, and untracked files that are not ignored. */
export function listProjectFiles(): string[] {
  return execFileSync('git', ['ls-files', '--cached', '--others', '--exclude-standard'], { encoding: 'utf8' })
    .split('\n')
    .filter((file) => file !== '')
}

/** Finds all tests whose name begins with a requirement number, including those in acceptance suites. */
export function listRequirementTests(files: readonly string[] = listProjectFiles()): RequirementTest[] {
  const found: RequirementTest[] = []
  for (const file of files) {
    if (!/\.test\.ts$/.test(file) && !/\/src\/testing\/.*\.ts$/.test(file)) continue
    let source: string
    try {
      source = readFileSync(file, 'utf8')
    } catch {
      continue
    }
    for (const [, , title] of source.matchAll(TITLE)) {
      const requirement = NUMBER.exec(title ?? '')?.[1]
      if (requirement !== undefined)
        found.push({ requirement, name: (title ?? '').slice(requirement.length).trim(), file })
    }
  }
  return found
}
