import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { shellQuote } from '@askee/core'
import { afterAll, describe, expect, it } from 'vitest'
import { readModule } from '../src/program/read.ts'

const QUOTE = process.platform === 'win32' ? '"' : "'"
const directory = mkdtempSync(join(tmpdir(), 'askee-files-'))
afterAll(() => rmSync(directory, { recursive: true }))

function file(name: string, content: string | Uint8Array): string {
  const path = join(directory, name)
  writeFileSync(path, content)
  return path
}

describe('a module that the command line names', () => {
  it('CLI-1 is refused with a hint to use wat2wasm if it is in the WebAssembly text format', async () => {
    const text = '(module (func))'
    for (const path of [
      file('task.wat', text),
      file('task', text),
      file('noted', `;; one\n(; two ;)\n  ${text}`),
    ]) {
      await expect(readModule(path)).rejects.toMatchObject({
        code: 'cli/usage',
        message: expect.stringMatching(
          new RegExp(`npx wat2wasm ${RegExp.escape(shellQuote(path))} -o .*\\.wasm['"]?$`),
        ),
      })
    }
  })

  it.each(['a$&b', 'my task.wasm'])(
    'CLI-1 is refused if it is a C file, with a compile command that quotes the name %s correctly',
    async (name) => {
      const path = file(`${name}.c`, 'int main() {}')
      await expect(readModule(path)).rejects.toThrow(
        `-o ${QUOTE}${name}.wasm${QUOTE} ${QUOTE}${path}${QUOTE}`,
      )
    },
  )

  it('CLI-1 is refused, in an error that names the file, if it is not binary WebAssembly', async () => {
    const binary = Uint8Array.of(0, 0x61, 0x73, 0x6d, 1, 0, 0, 0)
    expect(await readModule(file('task.wasm', binary))).toEqual(binary)
    // The content decides, not the extension.
    expect(await readModule(file('binary.wat', binary))).toEqual(binary)
    await expect(readModule(file('junk', 'modules'))).rejects.toMatchObject({
      code: 'wasm/malformed',
      message: expect.stringMatching(/junk is not a WebAssembly module.*askee help reference\/determinism/),
    })
    await expect(readModule(join(directory, 'none.wat'))).rejects.toThrow(/there is no such file/)
  })

  it.each([
    ['hello.c', 'int main() {}', /source code.*askee cc -O2 -o hello\.wasm .+hello\.c/],
    [
      'two words.rs',
      'fn main() {}',
      /rustc -O --target wasm32-wasip1 -C overflow-checks=on -o (['"])two words\.wasm\1 \1.*two words\.rs\1/,
    ],
    ['native', Buffer.from('7f454c4602010100', 'hex'), /a native executable.*askee cc/],
    ['query.py', 'print(1)', /a script.*interpreter/],
    ['empty.wasm', '', /it is empty/],
  ])(
    'CLI-1 is refused if it is a file like %s, with an error that says what the file is and what to do',
    async (name, content, message) => {
      await expect(readModule(file(name, content))).rejects.toMatchObject({
        code: 'wasm/malformed',
        message: expect.stringMatching(message),
      })
    },
  )
})
