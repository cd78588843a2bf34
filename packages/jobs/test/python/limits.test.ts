import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { readModule } from '../../src/program/read.ts'
import { findScriptAndImports } from '../../src/python/imports.ts'
import { INTEGER_NOTICE, NO_ADVICE, pythonLimits } from '../../src/python/limits.ts'
import { context, emit } from '../context.ts'
import { ABSENT_RUNTIME, hasPython, PYTHON } from './interpreters.ts'

const directory = mkdtempSync(join(tmpdir(), 'askee-limits-'))
afterAll(() => rmSync(directory, { recursive: true }))
const limits = pythonLimits(true)
const PYTHON_SOURCES = new URL('../../../python/src/', import.meta.url)
const MODULES = [
  ...limits.exactIntegers.modules,
  ...'PIL numpy pandas scipy importlib pkgutil struct _operator'.split(' '),
]
/** Statements, and an expression with another value in a task. `test_learning.py` checks that in the sandbox. */
const TRUNCATING: string[][] = JSON.parse(
  readFileSync(new URL('../tests/truncating.json', PYTHON_SOURCES), 'utf8'),
)
const INEXACT = [...TRUNCATING, ['import größe', 'größe.total(item)'], ['import keys', 'keys.key(item)']]
const EXACT = [
  ['', 'sum(item) ** 2'],
  ['import math, os.path, sys', 'math.prod(item)'],
  ['import configparser, sqlite3, traceback, zipfile', 'sum(item)'],
  ['import plain', 'plain.mul(*item)'],
  ['import yaml', 'yaml.dump(item)'],
]
writeFileSync(join(directory, 'größe.py'), 'def total(item): import numpy; return numpy.sum(item)')
writeFileSync(join(directory, 'keys.py'), 'def key(item): return hash(sum(item))')
writeFileSync(join(directory, 'plain.py'), 'from operator import mul')
const NONE = /^$/
/** Code, and the warning or error that it causes. */
const CASES: readonly (readonly [string, RegExp])[] = [
  ...[
    'pd.read_csv(io.StringIO(text), dtype={"user id": int})',
    'pd.read_csv(path,\n  dtype = "int")',
    'column.astype(int)',
    'np.zeros((2, 3), int)',
    'np.array(ids, dtype=np.int_)',
    'TYPES = {name: int for name in names}\nframe.astype(TYPES)',
    'np.arange(n).sum() / 2.0',
    'x = np.random.randint(0, n, 9)\nx * x',
    'np.prod([int(word) for word in words])',
  ].map((code) => [code, /32 bits.*np\.int64/] as const),
  ['np.zeros(int(n), dtype=np.int64).astype("int64")  # not dtype=int', NONE],
  ['def f(n: int) -> int: return np.arange(len(n), dtype=np.int64).sum()', NONE],
  ['parser.add_argument("n", type=int); np.arange(0, 1, 0.1) * np.array([1, 2.5])', NONE],
  ['rows[np.arange(n)]', NONE],
  ['joblib.dump(model, "m")', /Never load/],
  ['import torch', /compiled.*NumPy.*Nothing was sent/],
  ['from xgboost import train', /HistGradientBoosting.*Nothing was sent/],
  ['import pyarrow', /to_csv.*Nothing was sent/],
  ['table.to_parquet(path)', /needs pyarrow.*to_csv(?!.*Nothing was sent)/],
]

async function checkScript(code: string, ...inputs: string[]): Promise<string> {
  const path = join(directory, 's.py')
  writeFileSync(path, code)
  emit.mockClear()
  try {
    const setting = { limits, inputs, runtime: ABSENT_RUNTIME, python: PYTHON }
    await findScriptAndImports(path, new Set(MODULES), setting, context)
  } catch (error) {
    return String(error)
  }
  return emit.mock.calls.map(([event]) => ('message' in event ? event.message : '')).join()
}

it.runIf(hasPython).each(CASES)('CMP-23 checks a script before it is sent: %s', async (code, expected) => {
  expect(await checkScript(code)).toMatch(expected)
})

it.runIf(hasPython)('CMP-23 checks functions by the same rules', () => {
  const code = `import ast, askee, json, sys, warnings
limits, sources = json.load(sys.stdin)
for source in sources:
    modules = askee._shipping.modules.Modules(askee._client.runtime.Runtime([], [], {}, frozenset(), {}, limits=limits), [])
    try:
        with warnings.catch_warnings(record=True) as seen: modules.require_imports(ast.parse(source), "f")
        print(*(one.message for one in seen))
    except askee.AskeeError as error: print(error)`
  const input = JSON.stringify([limits, CASES.map(([source]) => source)])
  const lines = execFileSync('python3', ['-Bc', code], {
    cwd: PYTHON_SOURCES,
    input,
    encoding: 'utf8',
  }).split(/\r?\n/)
  expect(lines.slice(0, -1)).toEqual(CASES.map(([, expected]) => expect.stringMatching(expected)))
})

it.runIf(hasPython).each(INEXACT)(
  'CMP-23 notes that a script can truncate integers: %s; %s',
  async (setup, expression) => {
    expect(await checkScript(`${setup}\nprint(${expression})`)).toContain(INTEGER_NOTICE)
  },
)

it.runIf(hasPython).each(EXACT)(
  'CMP-23 gives no notice for a script with exact integers: %s; %s',
  async (setup, expression) => {
    expect(await checkScript(`${setup}\nprint(${expression})`)).toBe('')
  },
)

it.runIf(hasPython)('CMP-23 gives no advice for a script that declines it', async () => {
  expect(await checkScript(`${NO_ADVICE}\nimport numpy as np\nnp.arange(9).sum()`)).toBe('')
})

it.runIf(hasPython)(
  'CMP-23 notes once that a function can truncate integers, and -W error stops no job',
  () => {
    const code = `import askee, json, logging, pathlib, runpy, sys
limits, modules, folder, sources = json.load(sys.stdin.buffer)
sys.path.insert(0, folder)
askee._client.runtime._runtimes[None] = askee._client.runtime.Runtime([], [], {}, frozenset(modules), {}, limits=limits)
logging.getLogger("askee.advice").addFilter(lambda record: print(record.getMessage()[:5], end=""))
for index, source in enumerate(sources):
    askee._limits._log_once.cache_clear()
    path = pathlib.Path(folder, f"f{index}.py")
    path.write_bytes(source.encode())
    function = runpy.run_path(str(path))["f"]
    for _ in range(2): askee.map(function, [1], local=True, compare="off")
    print()`
    // A function cannot import `*`.
    const define = ([setup = '', expression]: string[]): string =>
      `def f(item):\n ${setup.replace('*', 'add')}\n return ${expression}`
    const cases = [
      ...INEXACT.map((row) => [define(row), 'Note:']),
      ...EXACT.map((row) => [define(row), '']),
      ['f = hash', 'Note:'],
      ['from operator import neg as f', ''],
      [define(['import numpy as np', 'np.arange(9).sum()']), 'f hasNote:'],
    ]
    const input = JSON.stringify([limits, MODULES, directory, cases.map(([source]) => source)])
    const lines = execFileSync('python3', ['-Werror', '-Bc', code], {
      cwd: PYTHON_SOURCES,
      input,
      encoding: 'utf8',
    }).split(/\r?\n/)
    expect(cases.map(([source], index) => [source, lines[index]])).toEqual(cases)
  },
)

it.runIf(hasPython)(
  'OPS-7 warns about a JPEG or Parquet input only if the script imports its reader',
  async () => {
    expect(await checkScript('from PIL import Image', 'a.png', 'b.JPG')).toMatch(
      /^a task fails if PIL .*b\.JPG.*Use PNG/,
    )
    expect(await checkScript('import pandas', 'a.parquet')).toMatch(/^a task fails if pandas .*Use CSV/)
    expect(await checkScript('print(1)', 'b.JPG')).toBe('')
  },
)

it('CMP-23 refuses a TypeScript file, and names the closest language that works', async () => {
  await expect(readModule(import.meta.filename)).rejects.toThrow('askee new assemblyscript')
})
