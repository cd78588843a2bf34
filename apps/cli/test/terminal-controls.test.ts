import { execFileSync } from 'node:child_process'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { escapeTerminalControls } from '../src/terminal/controls.ts'

it.each([
  ['\x1b]52;c;aGk=\x07', '\\u001b]52;c;aGk=\\u0007'],
  ['failed\rpassed\x9b2J', 'failed\\u000dpassed\\u009b2J'],
  ['a\u202etxt.exe', 'a\\u202etxt.exe'],
  ['\x1b[1;08mhidden', '\\u001b[1;08mhidden'],
  ['\x1b[38;5;1mred', '\x1b[38;5;1mred\x1b[0m'],
  ['größe\t👩‍🔬\r\n', 'größe\t👩‍🔬\r\n'],
])('CLI-1 shows %j on a terminal as %j', (text, shown) => {
  expect(escapeTerminalControls(text)).toBe(shown)
})

it('CLI-1 keeps the meaning of JSON on a terminal', async () => {
  const texts = fc.uint8Array().map((bytes) => Buffer.from(bytes).toString('latin1'))
  await fc.assert(
    fc.property(texts, (text) => JSON.parse(escapeTerminalControls(JSON.stringify(text))) === text),
    { seed: 1 },
  )
})

it.runIf(process.platform === 'linux')(
  "CLI-1 escapes a task's bytes on a terminal, and not in a pipe",
  () => {
    const bytes = Buffer.from('\x1b[2J\xff\xc3\xa4', 'latin1')
    const code = `const { writeStdout } = await import('${import.meta.resolve('../src/terminal/output.ts')}')
    for (const byte of [${[...bytes]}]) writeStdout(Uint8Array.of(byte))`
    const env = { ...process.env, SHELL: '/bin/sh', NODE: process.execPath, CODE: code }
    const shown = execFileSync('script', ['-qec', '"$NODE" -e "$CODE"', '/dev/null'], {
      env,
      encoding: 'utf8',
    })
    expect(shown).toBe('\\u001b[2J\ufffdä')
    expect(execFileSync(process.execPath, ['-e', code])).toEqual(bytes)
  },
)
