/**
 * Generates the untracked docs/requirements.md, which lists each requirement with the tests that name it. Fails if a
 * test names an unknown requirement.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { listRequirementTests } from './test-names.ts'

const PAGE = 'docs/requirements.md'
const titles: Record<string, string> = JSON.parse(readFileSync('docs/requirements.json', 'utf8'))
const tests = listRequirementTests()

const unknown = tests.filter((test) => !(test.requirement in titles))
for (const test of unknown)
  process.stderr.write(`${test.file}: no requirement ${test.requirement} ("${test.name}")\n`)
if (unknown.length > 0) process.exit(1)

const lines = [
  '# Requirements and the tests that prove them',
  '',
  'Written by `npm run requirements` from the names of the tests; do not edit. A requirement without tests is not done;',
  'one with tests is proven as far as these tests go.',
  '',
]
for (const [number, title] of Object.entries(titles)) {
  const own = tests.filter((test) => test.requirement === number)
  lines.push(`## ${number}: ${title}`, '')
  if (own.length === 0) lines.push('Not here yet.', '')
  else lines.push(...own.map((test) => `- ${test.name.replaceAll('\\', '')} (\`${test.file}\`)`), '')
}
writeFileSync(PAGE, `${lines.join('\n').trimEnd()}\n`)
const proven = new Set(tests.map((test) => test.requirement)).size
process.stderr.write(`${PAGE}: ${tests.length} tests prove something of ${proven} requirements\n`)
