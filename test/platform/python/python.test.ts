import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { overrideMethods } from '@askee/core/testing'
import type { Executor } from '@askee/sandbox'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { askee } from '../../fixtures/askee.ts'
import {
  AgentMeshFixture,
  grantTestConsent,
  type InProcessAgent,
  TEST_CONSENT_PURPOSE,
  waitForCondition,
} from '../../fixtures/mesh.ts'
import { verifyOffline } from '../../fixtures/records.ts'
import { PYTHON_PACKAGE_DIRECTORY, PythonEnvironment } from './environment.ts'

const MEMORY = { ramMbMax: 2048 }
const mesh = new AgentMeshFixture()
const at = (name: string): string => join(mesh.directory, name)
let python: PythonEnvironment
let requester: InProcessAgent
let honest: InProcessAgent[]
let liar: InProcessAgent

describe('scientific Python on a mesh with a liar', { timeout: 3_600_000 }, () => {
  beforeAll(async () => {
    const packages = ['dask', 'nbclient', 'ipykernel', 'optuna', 'emcee', 'patsy', 'matplotlib']
    python = new PythonEnvironment(mesh.directory, packages, 'science')
    requester = await mesh.host('requester')
    honest = await Promise.all(['a', 'b'].map((name) => mesh.start(name, requester.addresses)))
    liar = await mesh.hostLiar('liar', requester.addresses)
    for (const volunteer of [...honest, liar]) await grantTestConsent(volunteer, requester, MEMORY)
    await requester.client.createInvitation({ purpose: TEST_CONSENT_PURPOSE, kinds: ['scientific-compute'] })
  }, 900_000)
  afterAll(() => mesh.stop())

  it('WSM-8 decodes and compares returned arrays and data frames without executing code', async () => {
    const code = `import sys, unittest
sys.path.append("package/tests")
unittest.main(None, argv=["unittest", "discover", "-s", "package/tests/science"])`
    await expect(python.run('-c', code)).resolves.toBe('')
  })

  it('CMP-24 records a NumPy function, which anybody can replay', async () => {
    const script = `
import askee, numpy as np
results = askee.map(lambda seed: np.random.default_rng(seed).normal(size=1000).std(), [1, 2], f=1)
results.values()
askee.record(results, "numpy.zip")`
    await python.run('-c', script)
    const record = join(mesh.directory, 'numpy.zip')
    expect(readFileSync(record).includes(mesh.directory)).toBe(false)
    expect(await verifyOffline(record, '--all')).toMatchObject({ code: 0 })
  })

  it('WSM-8 gives the native answer in the real sandbox, or a warning', async () => {
    await expect(python.runTestScripts('sandbox')).resolves.toBe('')
  })

  it('WSM-8 runs the example notebook, and honest volunteers get the same results as each other and as CPython', async () => {
    const code = `import nbclient, nbformat
notebook = nbclient.execute(nbformat.read("package/examples/tour.ipynb", 4), timeout=None)
print([cell.get("outputs") for cell in notebook.cells])`
    const outputs = await python.run('-c', code)
    expect(outputs).toContain('All results match.')
    expect(outputs).toContain('Compared 3 of 200 items with your own Python: none differed.')
    expect(outputs).not.toContain('ResultDiffers')
    expect(outputs).toContain('<progress value="200" max="200">')
    const campaigns = await Promise.all(
      (await requester.client.campaigns()).map(({ id }) => requester.client.overview(id)),
    )
    // Votes are equal only if every byte of the output is. A volunteer whose bytes differed would be accused.
    const votes = campaigns.flatMap(({ tasks }) =>
      tasks.map(({ engines }) => Object.values(engines).reduce((a, b) => a + b, 0)),
    )
    expect(votes).toContain(2)
    expect(new Set(campaigns.flatMap(({ accused }) => accused.map(({ node }) => node)))).toEqual(
      new Set([liar.node]),
    )
  })

  it('WSM-8 sends items again, with a task each, only if they share state that cannot be reset', async () => {
    const code = `import askee, os, pathlib
SEEDS = iter(range(9))
def work(draws):
    for folder in ("work", "/tmp/work"):
        os.mkdir(folder)
        pathlib.Path(folder, "out").touch()
    return draws and next(SEEDS)
print([askee.map(work, [draws] * 2, batch_size=2).values() for draws in (False, True)])`
    writeFileSync(at('shared.py'), code)
    const before = (await requester.client.campaigns()).length
    expect(await python.run('shared.py')).toBe('[[False, False], [0, 0]]\n')
    expect(await requester.client.campaigns()).toHaveLength(before + 3)
  })

  it('WSM-8 sends a task again if it imports an omitted package, even where it catches the error', async () => {
    const code = `import askee, pkgutil
def find(name):
    try:
        return pkgutil.resolve_name(name).__name__
    except BaseException:
        return None
print(askee.map(find, ["mpmath", "json", "absent"], batch_size=1, compare="off").values())`
    writeFileSync(at('dynamic.py'), code)
    const before = (await requester.client.campaigns()).length
    expect(await python.run('dynamic.py')).toBe("['mpmath', 'json', None]\n")
    expect(await requester.client.campaigns()).toHaveLength(before + 2)
  })

  it.each(['optuna_search', 'scipy_workers', 'emcee_sampler'])('WSM-8 runs the example %s', async (name) => {
    expect(await python.run(`package/examples/${name}.py`)).toContain('best:')
  })

  it('WSM-8 WSM-11 runs a script with local modules, pools and Matplotlib on each input file', async () => {
    mkdirSync(at('data'))
    writeFileSync(at('data/a.csv'), '1,2\n3,4\n')
    cpSync(at('package/tests/pools.py'), at('pools.py'))
    writeFileSync(
      at('helper.py'),
      'import numpy\ndef total(path): return numpy.loadtxt(path, delimiter=",").sum()',
    )
    const script = `import multiprocessing, ssl, sys, helper, pools
import matplotlib.pyplot as plt
from http.client import HTTPSConnection
if __name__ == "__main__":
    multiprocessing.set_start_method("fork")
    with multiprocessing.Pool(2) as pool:
        totals = pool.map(helper.total, sys.argv[1:])
    print(*totals)
    for show in (pools.show_pools, pools.show_executors, pools.show_joblib):
        show()
    plt.style.use("ggplot")
    plt.bar([0], totals)
    plt.savefig("totals.png")
    plt.show()`
    writeFileSync(at('analysis.py'), script)
    const run = await askee([
      ...['run', at('analysis.py'), '--data', at('requester'), '--each', at('data/*.csv'), '--f', '1'],
      ...['--output-dir', at('out'), '--compare-with', at('venv/bin/python'), '--compare-time', '10m'],
      ...['--', '{}'],
    ])
    expect(run.code, run.stderr).toBe(0)
    expect(run.stderr).toMatch(
      /native run: (?:no difference|the figure in the file totals\.png has other bytes)/,
    )
    expect(readFileSync(at('out/a.csv.out'), 'utf8')).toMatch(/^10\.0\n/)
    expect(readFileSync(at('out/a.csv.files/totals.png')).subarray(1, 4).toString()).toBe('PNG')
  })

  it("WSM-8 runs the README's example, with the values of CPython", async () => {
    const readme = readFileSync(join(PYTHON_PACKAGE_DIRECTORY, '../../README.md'), 'utf8')
    const code = `${/```python\n(.*?)```/s.exec(readme)?.[1]}print(medians == list(map(estimate, range(100))))`
    writeFileSync(at('front_page.py'), code)
    expect(await python.run('front_page.py')).toBe('True\n')
  })

  it("WSM-8 runs the installation guide's example on one volunteer", async () => {
    await Promise.all([liar, ...honest.slice(1)].map((volunteer) => volunteer.stop()))
    const [, code = ''] =
      /```python\n(.*?)```/s.exec(
        readFileSync(join(PYTHON_PACKAGE_DIRECTORY, '../../docs/install.md'), 'utf8'),
      ) ?? []
    writeFileSync(at('readme.py'), code)
    symlinkSync(at('requester'), at('researcher'))
    const here = code.replace(/askee\.map\((.*), data=.*/, 'list(map($1))')
    expect(here).not.toContain('askee.map')
    expect(await python.run('readme.py')).toBe(await python.run('-c', here))
  })

  /** Waits until the newest job's task starts again with checkpoints, which resets its CPU time. */
  async function waitForRestart(): Promise<void> {
    let longest = 0
    const hasRestarted = async (): Promise<boolean> => {
      const now = (await requester.client.campaigns())[0]?.progress?.cpuTimeMs ?? longest
      longest = Math.max(longest, now)
      return now < longest
    }
    await waitForCondition('the task has restarted', hasRestarted, 1800)
  }

  it('CMP-21 restarts a long task once, with checkpoints', async () => {
    const code = `import askee
def spin(_):
    while True: pass
askee.map(spin, [0], f=0, compare="off")`
    writeFileSync(at('endless.py'), code)
    await python.run('endless.py')
    const [{ id = '' } = {}] = await requester.client.campaigns()
    await waitForRestart()
    await requester.client.cancelled(id, 'enough')
  })

  it('WSM-8 WSM-5 WSM-13 resumes a task after its volunteer has restarted', async () => {
    // The task must last until it gets checkpoints, even on a fast machine.
    const rounds = 300_000_000
    const code = `import askee, numpy as np
def count(rounds):
    total, numbers = 0, np.arange(10**5)
    for i in range(rounds):
        total = (total * 31 + i) % 1_000_003
    return total, int(numbers.sum()), int(np.arange(10**5).sum())
print(askee.map(count, [${rounds}], f=0).values())`
    writeFileSync(at('long.py'), code)
    const printed = python.run('long.py')
    await waitForRestart()
    await waitForCondition('some seconds of work', async () =>
      (await requester.client.campaigns()).some(({ progress }) => (progress?.cpuTimeMs ?? 0) > 3000),
    )
    await honest[0]?.stop()
    const resumed: boolean[] = []
    const executor = (real: Executor): Executor =>
      overrideMethods(real, {
        execute: (request) => {
          resumed.push((request.resumeFrom ?? request.resumeFromSpool) !== undefined)
          return real.execute(request)
        },
      })
    await mesh.host('a', requester.addresses, {}, { executor })
    let total = 0
    for (let i = 0; i < rounds; i++) total = (total * 31 + i) % 1_000_003
    expect([await printed, new Set(resumed)]).toEqual([
      `[(${total}, 4999950000, 4999950000)]\n`,
      new Set([true]),
    ])
  })
})
