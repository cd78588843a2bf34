import { readFileSync } from 'node:fs'
import { classifyFile } from '@askee/data-directory'
import { describe, expect, it } from 'vitest'
import { REFERENCE_PAGE, renderDataDirectoryReference } from '../../scripts/data-directory-reference.ts'
import { listProjectFiles } from '../../scripts/test-names.ts'
import { observeSelections } from '../fixtures/data-selections.ts'

/** The intended differences from the recorded treatment: files, with the words that their lines in released-files.txt lose and gain. */
const CHANGES: readonly { files: RegExp; lose?: string; gain?: string }[] = [
  // An update no longer copies what its trial does not need and a rollback never restores.
  { files: /^(window-jobs|proofs|\.askee-try|keys\.restoring)\//, lose: 'copy' },
  { files: /^(agent\.log|lock-host|lock-journal|[^/]+\.(tmp|next))$/, lose: 'copy' },
  // The keys that an interrupted restore has left are set aside and erased like the others.
  { files: /^keys\.restoring\//, gain: 'clone erase' },
  // An unfinished write stays with its main file.
  { files: /^runtime\.json\.next$/, lose: 'clone' },
  // This file no longer holds a restriction.
  { files: /^remembered\/recovery-terms\./, lose: 'restriction:turn-off', gain: 'irreplaceable' },
]

/** Each release, with the lines of the files that it added. Names that no release has come last. */
const SECTIONS = readFileSync(new URL('released-files.txt', import.meta.url), 'utf8')
  .split('\n[')
  .slice(1)
  .map((section) => {
    const [heading = '', ...lines] = section.trim().split('\n')
    return { release: heading.slice(0, -1), lines: lines.map((line) => line.split(/ +/)) }
  })

function applyChanges(file: string, released: readonly string[]): string[] {
  const changes = CHANGES.filter(({ files }) => files.test(file))
  const kept = released.filter((word) => !changes.some(({ lose }) => lose === word))
  return [...kept, ...changes.flatMap(({ gain }) => gain?.split(' ') ?? [])]
}

/** Matches a literal name that is joined to the path of a data directory. */
const JOINED_NAME = /join\((?:paths\.directory|(?:\w+\.)*(?:data|dataDirectory)), '(?!\.\.')([^']+)'/g

describe('the table of the data directory', () => {
  it.for(SECTIONS.map(({ release }, index) => [release, index] as const))(
    'STO-2 UPD-1 selects the recorded files in the format %s, except for the named changes',
    async ([, index]) => {
      const lines = SECTIONS.slice(0, index + 1).flatMap((section) => section.lines)
      const observed = await observeSelections(lines.map(([file = '']) => file))
      expect(lines.map(([file = '']) => [file, new Set(observed[file]?.split(' '))])).toEqual(
        lines.map(([file = '', ...words]) => [file, new Set(applyChanges(file, words))]),
      )
    },
  )

  // test/e2e/storage/damage.test.ts checks the files that running agents write.
  it('STO-3 has every name that a command or app joins to the data directory', () => {
    const names = listProjectFiles()
      .filter((file) => /^(apps|packages)\/[\w-]+\/src\/.*\.ts$/.test(file))
      .flatMap((file) => [...readFileSync(file, 'utf8').matchAll(JOINED_NAME)].map(([, name = '']) => name))
    expect(names).toContain('control.sock')
    expect(names.filter((name) => classifyFile(name) === undefined)).toEqual([])
  })

  it('OPS-2 is in the manual', () => {
    const remedy = 'the page is outdated; run: npx node scripts/data-directory-reference.ts'
    expect(readFileSync(REFERENCE_PAGE, 'utf8'), remedy).toBe(renderDataDirectoryReference())
  })
})
