import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { parsePage } from '@askee/manual'
import { expect, it } from 'vitest'
import { formatSections } from '../src/manual/format.ts'

const ASKEE = fileURLToPath(new URL('../bin/askee.js', import.meta.url))

const PAGE = `# Title

Read [the rules](rules.md#hours) and then run \`askee why --json\` once.

3. A numbered item that is longer than one line.

| a | b |
| - | - |
| **short** | row |

| option | meaning |
| - | - |
| one | a row that does not fit into forty columns |

\`\`\`sh
askee run program.wasm --each "inputs/*" --f 0
\`\`\`
`

const LAID_OUT = `Title
=====

Read the rules
(askee help volunteers/rules#hours) and
then run \`askee why --json\` once.

3. A numbered item that is longer than
   one line.

a      b
─────  ───
short  row

- option: one
  meaning: a row that does not fit
    into forty columns

    askee run program.wasm --each "inputs/*" --f 0`

it('OPS-8 wraps a page to the terminal, but never within a command', () => {
  const sections = parsePage('volunteers/volunteers', PAGE)
  expect(formatSections('volunteers/volunteers', sections, { columns: 40, isStyled: false })).toBe(LAID_OUT)
})

it("OPS-8 a command's name means the command, whose help names the pages of the same name", () => {
  const { stdout } = spawnSync(process.execPath, [ASKEE, 'help', 'volunteers'], { encoding: 'utf8' })
  expect(stdout).toMatch(/^Usage: askee volunteers /)
  expect(stdout).toMatch(/askee help researchers\/volunteers\n +askee help volunteers\/volunteers\n$/)
})

it.each([
  ['how to stop', 0, /^(?!Usage).*askee help \S+#/s],
  ['run only at night', 0, /^(?!Usage).*askee help volunteers\/rules#/s],
  ['fortran', 2, /askee help researchers\/compiling/],
  ['stauts', 2, /askee help \S+#/],
  ['docs/reference/compatibility.md.', 0, /^Compatibility\n/],
])('OPS-8 askee help %s answers from the manual, and exits with %d', (words, code, text) => {
  const { stdout, stderr, status } = spawnSync(process.execPath, [ASKEE, 'help', ...words.split(' ')], {
    encoding: 'utf8',
  })
  expect([stdout, stderr, status]).toEqual([expect.stringMatching(text), '', code])
})
