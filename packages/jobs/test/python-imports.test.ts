import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { findProgram } from '../src/program/find.ts'
import { context } from './context.ts'

const directory = mkdtempSync(join(tmpdir(), 'askee-imports-'))
afterAll(() => rmSync(directory, { recursive: true }))

function write(files: Readonly<Record<string, string>>): void {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true })
    writeFileSync(join(directory, name), text)
  }
}

write({
  'runtime/bin/python.wasm': '',
  'runtime/lib/python3.12/os.py': '',
  'runtime/lib/python3.12/site-packages/numpy/a.py': '',
})
const programOf = (script: string) =>
  findProgram(join(directory, script), { runtime: join(directory, 'runtime') }, context)

it('WSM-8 a Python script is sent together with the local modules that it imports and the standard library', async () => {
  write({
    'a.py':
      '"""\nimport unused\n"""\nimport os, numpy.linalg as la, helper  # import unused\nimport math; from tools.x import y',
    'helper.py': 'try:\n    import torch\nexcept ImportError:\n    import deep',
    'deep.py': '',
    'unused.py': '',
    'tools/x.py': 'from . import z',
    'tools/z.py': '',
    'os/notes.py': '',
  })
  const { code, library } = await programOf('a.py')
  expect(code.map(({ path }) => path)).toEqual(['a.py', 'helper.py', 'tools/x.py', 'tools/z.py', 'deep.py'])
  expect(library.map(({ path }) => path)).toContain('/usr/local/lib/python3.12/os.py')
})

it('WSM-8 the error for an import that the Python runtime lacks names the importing file', async () => {
  write({ 'b.py': 'import model', 'model.py': 'from torch import nn' })
  await expect(programOf('b.py')).rejects.toThrow(/model\.py imports torch.*Nothing was sent/)
})
