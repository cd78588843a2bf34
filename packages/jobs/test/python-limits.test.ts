import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { findScriptAndImports } from '../src/program/python-imports.ts'
import { pythonLimits } from '../src/program/python-limits.ts'
import { readModule } from '../src/program/read.ts'
import { context, emit } from './context.ts'

const directory = mkdtempSync(join(tmpdir(), 'askee-limits-'))
afterAll(() => rmSync(directory, { recursive: true }))
const limits = pythonLimits(true)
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
  ['pd.read_parquet(path)', /to_csv.*Nothing was sent/],
  ['pd.read_parquet(path) if wanted else None', /^(?!.*Nothing was sent)/],
]

function checkScript(code: string, ...inputs: string[]): string {
  const path = join(directory, 's.py')
  writeFileSync(path, code)
  emit.mockClear()
  try {
    findScriptAndImports(path, new Set(['PIL']), { limits, inputs }, context)
  } catch (error) {
    return String(error)
  }
  return emit.mock.calls.map(([event]) => ('message' in event ? event.message : '')).join()
}

it.each(CASES)('CMP-23 checks a script before it is sent: %s', (code, expected) => {
  expect(checkScript(code)).toMatch(expected)
})

it.runIf(spawnSync('python3', ['-V']).status === 0)('CMP-23 checks functions by the same rules', () => {
  const code = `import ast, askee, json, sys, warnings
warnings.simplefilter("error")
limits, sources = json.load(sys.stdin)
for source in sources:
    modules = askee._modules.Modules(askee._runtime.Runtime([], [], {}, frozenset(), {}, limits=limits), [])
    try: print(modules.require_imports(ast.parse(source), "f") or "")
    except (UserWarning, askee.AskeeError) as error: print(error)`
  const input = JSON.stringify([limits, CASES.map(([source]) => source)])
  const cwd = new URL('../../python/src', import.meta.url)
  const lines = execFileSync('python3', ['-Bc', code], { cwd, input, encoding: 'utf8' }).split(/\r?\n/)
  expect(lines.slice(0, -1)).toEqual(CASES.map(([, expected]) => expect.stringMatching(expected)))
})

it('CMP-23 advises pip only for a package that may be pure Python', () => {
  const names = ['simpy', 'torch', 'xgboost', 'pyarrow']
  expect(names.filter((name) => checkScript(`import ${name}`).includes('pip install'))).toEqual(['simpy'])
})

it('CMP-23 refuses a JPEG input only for a script that imports Pillow', () => {
  expect(checkScript('from PIL import Image', 'a.png', 'b.JPG')).toMatch(/b\.JPG.*Use PNG.*Nothing was sent/)
  expect(checkScript('print(1)', 'b.JPG')).toBe('')
})

it('CMP-23 refuses a TypeScript file, and names the closest language that works', async () => {
  await expect(readModule(import.meta.filename)).rejects.toThrow('askee new assemblyscript')
})
