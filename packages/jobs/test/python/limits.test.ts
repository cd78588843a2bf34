import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, expect, it } from 'vitest'
import { readModule } from '../../src/program/read.ts'
import { findScriptAndImports } from '../../src/python/imports.ts'
import { NO_ADVICE, pythonLimits } from '../../src/python/limits.ts'
import { context, emit } from '../context.ts'
import { ABSENT_RUNTIME, hasPython, PYTHON } from './interpreters.ts'

const directory = mkdtempSync(join(tmpdir(), 'askee-limits-'))
afterAll(() => rmSync(directory, { recursive: true }))
const limits = pythonLimits(true)
const PYTHON_SOURCES = new URL('../../../python/src/', import.meta.url)
const MODULES = ['PIL', 'joblib', 'numpy', 'pandas']
const NONE = /^$/
/** Code, and the warning or error that it causes. */
const CASES: readonly (readonly [string, RegExp])[] = [
  ['np.arange(n).sum() + column.astype(int)', NONE],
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

it.runIf(hasPython)('CMP-23 gives no advice for a script that declines it', async () => {
  expect(await checkScript(`${NO_ADVICE}\nimport joblib\njoblib.dump(model, 'm')`)).toBe('')
})

it.runIf(hasPython)('CMP-23 -W error stops no function because of advice', () => {
  const code = `import askee, json, pickle, sys
askee._client.runtime._runtimes[None] = askee._client.runtime.Runtime([], [], {}, frozenset(["pickle"]), {}, limits=json.load(sys.stdin))
def f(item): return pickle.dumps(item)
askee.map(f, [1], local=True, compare="off")`
  const script = join(directory, 'advice.py')
  writeFileSync(script, code)
  const { status, stderr } = spawnSync('python3', ['-Werror', '-B', script], {
    env: { ...process.env, PYTHONPATH: fileURLToPath(PYTHON_SOURCES) },
    input: JSON.stringify(limits),
    encoding: 'utf8',
  })
  expect([status, stderr]).toEqual([0, expect.stringMatching(/^f has .*Never load/)])
})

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
