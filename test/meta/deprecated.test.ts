import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { listProjectFiles, listRequirementTests } from '../../scripts/test-names.ts'

/** A deprecated definition. Deprecated aliases of code that is still in use do not match. */
const DEPRECATED = /@deprecated(?:(?!\*\/)[\s\S])*\*\/\s*export (?:async )?(?:function|class|const) (\w+)/g

it('proves no requirement only in test files that use deprecated code', () => {
  const files = listProjectFiles()
  const names = files
    .filter((file) => /\/(src|compat)\/.*\.ts$/.test(file))
    .flatMap((file) => [...readFileSync(file, 'utf8').matchAll(DEPRECATED)].map(([, name]) => name))
  expect(names).toEqual(expect.arrayContaining(['computeAnomalyScores', 'allowsZoneNotices']))
  const imported = new RegExp(`^import [^']*(\\b(${names.join('|')})\\b|'[^']*\\.\\./compat/)`, 'm')
  const unproven = [...Map.groupBy(listRequirementTests(files), ({ requirement }) => requirement)]
    .filter(([, tests]) => tests.every(({ file }) => imported.test(readFileSync(file, 'utf8'))))
    .map(([requirement]) => requirement)
  expect(unproven).toEqual([])
})
