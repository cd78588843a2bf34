import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, expect, it, onTestFinished, vi } from 'vitest'
import { findProgram } from '../../src/program/find.ts'
import { context, emit } from '../context.ts'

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

const hasPython = spawnSync('python3', ['-V']).status === 0

function install(): void {
  write({
    'site-packages/Pure/__init__.py': 'raise SystemExit("imported")',
    'site-packages/Pure/table.csv': '1',
    'site-packages/Pure/fast.py': 'from . import _fast',
    'site-packages/Pure/_fast.so': '',
    'site-packages/real_name-2.dist-info/METADATA': 'Name: real-name\nVersion: 2',
    'site-packages/real_name-2.dist-info/top_level.txt': 'Pure',
    'site-packages/plugin.py': '',
  })
  vi.stubEnv('PYTHONPATH', join(directory, 'site-packages'))
  onTestFinished(() => void vi.unstubAllEnvs())
}

it.runIf(hasPython)('WSM-11 a script gets the installed packages that it imports or names', async () => {
  install()
  write({ 'c.py': '# askee: modules=plugin\nfrom Pure import value\nif 0: import absent' })
  emit.mockClear()
  const { library, args } = await programOf('c.py')
  const sent = library.flatMap(({ path }) => path.split('/askee-packages/').slice(1))
  expect(sent.join(' ')).toBe(
    'Pure/__init__.py Pure/fast.py Pure/table.csv plugin.py real_name-2.dist-info/METADATA real_name-2.dist-info/top_level.txt',
  )
  expect(args.join()).toContain('/askee-packages')
  expect(emit.mock.calls.map(([event]) => 'message' in event && event.message)).toEqual([
    expect.stringMatching(/imports absent, which neither .* Install the project that provides it/),
    expect.stringMatching(/plugin \(1 kB\), real-name 2 \(1 kB, without its compiled code\)$/),
  ])
})

it.runIf(hasPython)('WSM-11 the refusal of a compiled module names its project', async () => {
  install()
  write({ 'd.py': 'from Pure import (\n  value,  # first\n  fast,\n)' })
  await expect(programOf('d.py')).rejects.toThrow(/Pure\._fast, .* of real-name 2\..*Nothing was sent/)
})

it('WSM-11 without a Python, only a script that needs a package is refused', async () => {
  write({ 'e.py': 'import simpy', 'f.py': 'try: import simpy\nexcept ImportError: pass' })
  vi.stubEnv('PATH', '')
  onTestFinished(() => void vi.unstubAllEnvs())
  await expect(programOf('e.py')).rejects.toThrow(/imports simpy.*no python3 on the PATH/)
  expect((await programOf('f.py')).packages).toEqual([])
})
