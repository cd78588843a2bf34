import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { afterAll, expect, it, onTestFinished, vi } from 'vitest'
import { findProgram } from '../../src/program/find.ts'
import { prepareSandboxedAnalysis } from '../../src/python/sandbox.ts'
import { runNatively } from '../../src/python/shipping.ts'
import { context, emit } from '../context.ts'
import { hasPython, PYTHON } from './interpreters.ts'

vi.mock('../../src/python/sandbox.ts', { spy: true })

const directory = mkdtempSync(join(tmpdir(), 'askee-imports-'))
afterAll(() => rmSync(directory, { recursive: true }))

function write(files: Readonly<Record<string, string | Uint8Array>>): void {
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

it.runIf(hasPython)(
  'WSM-8 a Python script is sent together with the local modules that it imports and the standard library',
  async () => {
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
  },
)

it.runIf(hasPython)(
  'WSM-8 the error for an import that the Python runtime lacks names the importing file',
  async () => {
    write({ 'b.py': 'import model', 'model.py': 'from torch import nn' })
    await expect(programOf('b.py')).rejects.toThrow(/model\.py imports torch.*Nothing was sent/)
  },
)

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

it.runIf(hasPython).each(['import json', 'pass'])(
  'WSM-11 a package that is installed nowhere causes no warning if the fallback is `%s`',
  async (fallback) => {
    write({ 'n.py': `try: import absent\nexcept ImportError: ${fallback}` })
    emit.mockClear()
    await programOf('n.py')
    expect(JSON.stringify(emit.mock.calls)).not.toContain('imports absent')
  },
)

it.runIf(hasPython)('WSM-11 the refusal of a compiled module names its project', async () => {
  install()
  write({ 'd.py': 'from Pure import (\n  value,  # first\n  fast,\n)' })
  await expect(programOf('d.py')).rejects.toThrow(/Pure\._fast, .* of real-name 2\..*Nothing was sent/)
})

it.runIf(hasPython)('WSM-8 a file in UTF-16 is refused if it always runs', async () => {
  write({
    'wide.py': Buffer.from('\ufeffimport os', 'utf16le'),
    'l.py': 'import wide',
    'm.py': 'if 0: import wide',
  })
  await expect(programOf('l.py')).rejects.toThrow(/wide\.py is saved as UTF-16.*UTF-8/)
  expect((await plan('m.py')).sent).toEqual(['m.py', 'wide.py'])
})

it.runIf(hasPython)('WSM-12 a package with a fallback is sent', async () => {
  install()
  write({
    'site-packages/busy.py': 'def run(): threading.Thread().start()',
    'n.py': 'try: import busy\nexcept ImportError: busy = None\nif busy: busy.run()',
  })
  expect((await plan('n.py')).messages).toEqual([expect.stringMatching(/^Tasks get .*: busy /)])
})

it.runIf(hasPython)('WSM-12 an excluded package is not sent', async () => {
  install()
  const exclusion = '# askee: exclude_modules=plugin\n'
  write({ 'o.py': `${exclusion}if 0: import plugin`, 'p.py': `${exclusion}import plugin` })
  expect((await plan('o.py')).messages).toEqual([])
  await expect(programOf('p.py')).rejects.toThrow(/imports plugin, which you have named in exclude_modules/)
})

write({
  'kit/__init__.py': '',
  'kit/.old/keys.py': 'KEY = 1',
  'kit/models/__init__.py': '__all__ = ["linear"]',
  'kit/models/linear.py': 'def fit(): from ..stats import mean',
  'kit/models/remote.py': 'from .. import secrets',
  'kit/secrets.py': 'KEY = 1',
  'kit/stats.py': '',
})

it.runIf(hasPython).each([
  ['import kit', '__init__'],
  ['from kit import *; from kit.stats import mean', '__init__ stats'],
  ['from kit.models import *', '__init__ models/__init__ models/linear stats'],
  ['import kit.models.remote', '__init__ models/__init__ models/linear models/remote secrets stats'],
  ['import kit; __import__("kit.secrets")', '__init__ secrets'],
  ['# askee: modules=kit', '__init__ models/__init__ models/linear models/remote secrets stats'],
])("CMP-25 of a script's own package, `%s` sends what it can import", async (code, modules) => {
  write({ 'q.py': code })
  expect(await plan('q.py')).toEqual({
    sent: ['q.py', ...modules.split(' ').map((name) => `kit/${name}.py`)],
    messages: [],
  })
})

it.runIf(hasPython)(
  'CMP-25 a computed name sends the modules that it may mean, except for secrets',
  async () => {
    write({ 'q.py': 'import kit\n__import__(f"kit.models.{input()}")' })
    expect(await plan('q.py')).toEqual({
      sent: [
        'q.py',
        ...['__init__', 'models/__init__', 'models/linear', 'models/remote', 'stats'].map(
          (name) => `kit/${name}.py`,
        ),
      ],
      messages: [expect.stringMatching(/withheld: kit\/secrets\.py\. .*modules=kit/)],
    })
  },
)

it.runIf(hasPython)(
  'CMP-25 of an editable installation, a script gets what it can import, and no description',
  async () => {
    vi.stubEnv('ASKEE_CACHE', join(directory, 'cache'))
    vi.stubEnv('PYTHONPATH', join(directory, 'project'))
    onTestFinished(() => void vi.unstubAllEnvs())
    write({
      'project/ed.egg-info/PKG-INFO': 'Name: ed\nVersion: 1\n\nREADME',
      'project/ed/__init__.py': 'def f(): from . import late',
      'project/ed/late.py': '',
      'project/ed/notes.py': '',
      'project/ed/plugins/a.py': '',
      'project/ed/plugins/secrets.py': 'KEY = 1',
      's.py': 'import ed\n__import__("ed.plugins." + input())',
    })
    const { packages } = await programOf('s.py')
    expect(packages.map(({ path }) => path.split('/askee-packages/')[1])).toEqual([
      'ed.egg-info/PKG-INFO',
      'ed/__init__.py',
      'ed/late.py',
      'ed/plugins/a.py',
    ])
    expect(readFileSync(packages[0]?.source ?? '', 'utf8')).toBe('Name: ed\nVersion: 1\n')
  },
)

it.runIf(hasPython)(
  "WSM-12 a script gets stand-ins for a package's unused imports, and a warning about its limits",
  async () => {
    install()
    vi.stubEnv('ASKEE_CACHE', join(directory, 'cache'))
    write({
      'r.py': 'import sunny',
      'runtime/lib/python3.12/site-packages/numpy-2.5.dist-info/METADATA': '',
      'site-packages/sunny.py': 'from Pure import fast\ndef load(): return fast.read()',
      'site-packages/sunny-1.dist-info/METADATA': 'Name: sunny\nVersion: 1\nRequires-Dist: numpy<2',
    })
    expect((await plan('r.py')).messages).toContainEqual(
      expect.stringMatching(/^sunny 1 .*numpy <2 \(they have 2\.5\)/),
    )
    const sent = (await programOf('r.py')).packages.find(({ path }) => path.endsWith('/sunny.py'))
    expect(readFileSync(sent?.source ?? '', 'utf8')).toMatch(/^fast = .*stand_in\(/)
  },
)

/** Lets this machine's Python play the runtime. `test/e2e/python/script-analysis.test.ts` uses the real one. */
function imitateRuntime(): void {
  vi.mocked(prepareSandboxedAnalysis).mockResolvedValue((request) =>
    runNatively(PYTHON, 'scripts', request, {}),
  )
  onTestFinished(() => void vi.mocked(prepareSandboxedAnalysis).mockReset())
}

function setPath(path: string): void {
  vi.stubEnv('PATH', path)
  onTestFinished(() => void vi.unstubAllEnvs())
}

/** Returns the paths of the code that is sent with a script, and the messages. */
async function plan(script: string): Promise<{ sent: string[]; messages: string[] }> {
  emit.mockClear()
  const { code } = await programOf(script)
  const messages = emit.mock.calls.flatMap(([event]) => ('message' in event ? event.message : []))
  return { sent: code.map(({ path }) => path), messages }
}

it.runIf(hasPython)('WSM-11 without a Python, only a script that needs a package is refused', async () => {
  write({ 'e.py': 'import simpy', 'f.py': 'try: import simpy\nexcept ImportError: pass' })
  setPath('')
  imitateRuntime()
  await expect(programOf('e.py')).rejects.toThrow(/imports simpy.*no python3 on the PATH/)
  expect((await programOf('f.py')).packages).toEqual([])
})

it.runIf(hasPython && process.platform !== 'win32').each([
  ['only prints a message', 'echo Python was not found >&2; exit 49'],
  ['gives another answer', 'echo [1]'],
  [
    'is too old for the syntax',
    `echo '[{"imports":[],"importsByName":[],"relativeImports":[],"guesses":[],"checks":null,"error":"old"}]'`,
  ],
])('WSM-11 the runtime analyzes a script if the Python on the PATH %s', async (_, commands) => {
  write({ 'g.py': 'import os\nos.system("ls")', 'bin/python3': `#!/bin/sh\n${commands}` })
  chmodSync(join(directory, 'bin/python3'), 0o755)
  setPath(join(directory, 'bin'))
  imitateRuntime()
  await expect(programOf('g.py')).rejects.toThrow(/g\.py runs `os\.system.*Nothing was sent/)
})

it('WSM-11 if nothing can parse a script, it is sent with the modules that it seems to import, and a warning', async () => {
  write({
    'h.py': '"""\nimport the data\n"""\nimport os, h1 as one',
    'h1.py': 'from h2 import x',
    'h2.py': '',
  })
  setPath('')
  const { sent, messages } = await plan('h.py')
  expect(sent).toEqual(['h.py', 'h1.py', 'h2.py'])
  expect(messages.filter((text) => text.includes('not checked'))).toEqual([
    expect.stringMatching(/no python3 on the PATH, and the volunteers' Python failed.*--files/),
  ])
})

it("WSM-8 the script of a function's tasks is sent with its package, and is not analyzed", async () => {
  write({ '.askee/main.py': '# askee: no-advice\nfrom askee.guest import main', '.askee/askee/guest.py': '' })
  setPath('')
  const { sent, messages } = await plan('.askee/main.py')
  expect([sent.map((path) => basename(path)), messages]).toEqual([['main.py', 'guest.py'], []])
})

it.runIf(hasPython)(
  'WSM-8 a syntax error in a file that always runs is refused once the runtime confirms it',
  async () => {
    write({
      'i.py': 'import os\nif 0: import i1',
      'i1.py': 'print "old"\n"""\nimport unused\n"""\nimport os; from i2 import (\n  x)',
      'i2.py': '',
      'j.py': 'import os\nprint "old"',
    })
    expect(await plan('i.py')).toEqual({ sent: ['i.py', 'i1.py', 'i2.py'], messages: [] })
    expect((await plan('j.py')).messages).toEqual([expect.stringMatching(/cannot parse .*j\.py \(line 2: /)])
    imitateRuntime()
    expect((await plan('i.py')).messages).toEqual([])
    await expect(programOf('j.py')).rejects.toThrow(
      /volunteers' Python cannot parse .*j\.py \(line 2: .*Nothing was sent/,
    )
  },
)

it.runIf(hasPython).each([
  ['a byte order mark', Buffer.from('\ufeffimport k1')],
  ['Latin-1', Buffer.from('# coding: latin-1\ngröße = 1\nimport k1', 'latin1')],
  ['Shift JIS', Buffer.from('# coding: shift_jis\nx = "\x95\x5c"\nimport k1', 'latin1')],
  ['CRLF', Buffer.from('import os, \\\r\n  k1\r\n')],
])('WSM-8 finds the imports of a script with %s', async (_, bytes) => {
  write({ 'k.py': bytes, 'k1.py': '' })
  expect(await plan('k.py')).toEqual({ sent: ['k.py', 'k1.py'], messages: [] })
})

it.runIf(hasPython).each([900, 100_000])('WSM-8 finds the imports after a sum of %d terms', async (terms) => {
  write({ 'l.py': `x = ${'1 + '.repeat(terms)}1\nimport l1`, 'l1.py': '' })
  expect((await plan('l.py')).sent).toEqual(['l.py', 'l1.py'])
})

it.runIf(hasPython)('WSM-8 finds the imports of a module that is too large for a syntax tree', async () => {
  const table = `TABLE = [\r\n${'1,\r\n'.repeat(130_000)}]`
  write({
    'n.py': 'import n1',
    'n1.py': `from n2 import (\r\n  x)\r\n${table}\r\nimport n3`,
    'n2.py': '',
    'n3.py': '',
  })
  expect(await plan('n.py')).toEqual({
    sent: ['n.py', 'n1.py', 'n2.py', 'n3.py'],
    messages: [
      expect.stringContaining('n1.py has more than 500,000 characters, so only its imports were checked'),
    ],
  })
})

it.runIf(hasPython)(
  "WSM-11 does not refuse a call of the researcher's own module named requests",
  async () => {
    write({ 'o/main.py': 'import requests\na, b = requests.get(1)', 'o/requests.py': '' })
    expect((await plan('o/main.py')).sent).toHaveLength(2)
  },
)

it.runIf(hasPython)('WSM-11 the analysis loads no module of the researcher', async () => {
  write({ 'm.py': 'import os', 'own/ast.py': 'raise SystemExit', 'own/json.py': 'raise SystemExit' })
  const before = process.cwd()
  process.chdir(join(directory, 'own'))
  vi.stubEnv('PYTHONPATH', '.')
  onTestFinished(() => {
    process.chdir(before)
    vi.unstubAllEnvs()
  })
  expect((await plan('m.py')).messages).toEqual([])
})
