/** The listing of the variables among a function's calls. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { digestOf } from '@askee/core'
import { chooseCaseCount } from '@askee/core/testing'
import { encodeProgramInput } from '@askee/wasi'
import * as fc from 'fast-check'
import { beforeAll, describe, expect, it } from 'vitest'
import { findSources } from '../src/format/python.ts'
import { listRecord } from '../src/index.ts'
import { findVariables } from '../src/inventory/variables.ts'
import { createFunctionJob } from './function-job.ts'
import { type Job, recordOf, signJob, storeJob } from './support.ts'

const hasPython = spawnSync('python3', ['-V']).status === 0

const STUDY = `
import dataclasses, enum, functools, json, math, sys
import config
from askee._guest import rebuild
from askee._client.runtime import Runtime
from askee._shipping.modules import Modules
from askee._shipping.settings import Settings
from askee._shipping.shipment import Shipment

patients = [{"name": "x" * 1000 + str(i)} for i in range(20)]
unused = "secret"
config.sites = ["north"]

class Large:
    def __reduce__(self):
        return rebuild.load_value, (".askee-" + "0" * 64,)
table = Large()

class Token(enum.Enum):
    LAB = "secret"

@dataclasses.dataclass(slots=True)
class Login:
    password: str = "secret"

api_key = "secret"
exec("def without_text(): return api_key")

class Model:
    prior = [1, 2]
    kinds = Token, Login
    check = staticmethod(without_text)
    def __init__(self):
        self.weights = [3]
    def fit(self, k):
        return k

def make(cohort):
    def f(k, scale: "tuple[int, int]" = (1, 2), doses=[4], *, arms=["a"], ages=None):
        return math.sqrt(k), patients, table, cohort, config.sites, f
    return f

modules = frozenset(sys.stdlib_module_names)
shipment = Shipment(Modules(Runtime([], [], {}, modules, {}), []), Settings.read())
functions = [functools.partial(make([5]), ages=[60]), Model().fit]
print(json.dumps([shipment.pack({i: (f, (1,), {})}).pickled.hex() for i, f in enumerate(functions)]))
`

function createJob(batches: readonly Buffer[]): Job {
  const base = createFunctionJob(batches.map((_, i) => [String(i), [1]]))
  const files = [{ path: `.askee-${'0'.repeat(64)}`, bytes: Buffer.alloc(70_000) }]
  const args = ['python', '.askee/main.py']
  const tasks = base.tasks.map((task, i) => ({
    ...task,
    input: encodeProgramInput({ args, stdin: batches[i]!, files, seed: new Uint8Array(8) }),
  }))
  return {
    ...base,
    tasks,
    signed: signJob(
      base.module,
      tasks.map(({ input }) => digestOf(input)),
    ),
  }
}

async function listVariables(job: Job) {
  const { contents } = await listRecord(...storeJob(job))
  return contents.find(({ kind }) => kind === 'variables')?.entries ?? []
}

describe.skipIf(!hasPython)("the Python package's calls", () => {
  let batches: Buffer[]
  beforeAll(() => {
    const folder = mkdtempSync(join(tmpdir(), 'askee-variables-'))
    writeFileSync(join(folder, 'study.py'), STUDY)
    writeFileSync(join(folder, 'config.py'), 'sites = []\n')
    const env = { ...process.env, PYTHONPATH: join(import.meta.dirname, '../../python/src') }
    const { stdout, stderr } = spawnSync('python3', ['-B', 'study.py'], {
      cwd: folder,
      env,
      encoding: 'utf8',
    })
    rmSync(folder, { recursive: true })
    expect(stderr).toBe('')
    batches = (JSON.parse(stdout) as string[]).map((hex) => Buffer.from(hex, 'hex'))
  })

  it('CMP-25 are listed with each variable of each task, the largest first', async () => {
    const entries = await listVariables(createJob(batches))
    expect(entries.slice(0, 2)).toEqual([
      { name: 'table', bytes: 70_000 },
      { name: 'patients', bytes: 20_110 },
    ])
    expect(
      entries
        .slice(2)
        .map(({ name }) => name)
        .sort(),
    ).toEqual([
      'Login.password',
      'Model.kinds',
      'Model.prior',
      'Token.LAB',
      'ages (argument of partial)',
      'ages (default of f)',
      'api_key',
      'arms (default of f)',
      'cohort (closure of f)',
      'config.sites',
      'doses (default of f)',
      'scale (default of f)',
      'self.weights',
    ])
  })

  it('CMP-24 give a page that names the variables, and the command that reads the values', async () => {
    const page = String((await recordOf(createJob(batches))).get('ro-crate-preview.html'))
    expect(page).toMatch(
      /<dt>Variables<\/dt>.*patients.*override what a module's file.*askee results RECORD/s,
    )
  })

  it('CMP-24 show the heading of a class, and label bytecode', () => {
    expect(findSources(batches[1]!)).toEqual(
      expect.arrayContaining([
        'class Login: ...  # password',
        expect.stringMatching(/^def without_text.*Sent as bytecode/),
      ]),
    )
  })

  it('CMP-24 give sizes or are refused, however they are damaged', async () => {
    const bytes = batches[1]!
    const change = fc.tuple(fc.nat(bytes.byteLength - 1), fc.constantFrom(...bytes))
    await fc.assert(
      fc.property(fc.array(change, { maxLength: 3 }), (changes) => {
        const copy = Buffer.from(bytes)
        for (const [at, value] of changes) copy[at] = value
        return [...(findVariables(copy, new Map())?.values() ?? [])].every(Number.isSafeInteger)
      }),
      { seed: 25, numRuns: chooseCaseCount(1000, 50_000) },
    )
  })
})

it('CMP-25 unreadable calls are not listed as if they had no variables', async () => {
  expect(await listVariables(createJob([Buffer.from('other')]))).toEqual([
    { name: expect.stringContaining('could not be read'), bytes: 5 },
  ])
})
