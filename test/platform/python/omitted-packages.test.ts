import { spawn } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { ASKEE_BIN_PATH, askee, waitForCommandExit } from '../../fixtures/askee.ts'
import {
  AgentMeshFixture,
  grantTestConsent,
  type InProcessAgent,
  TEST_CONSENT_PURPOSE,
} from '../../fixtures/mesh.ts'
import { PYTHON_PACKAGE_DIRECTORY } from './environment.ts'

/** Prints each import statement of the library, also inside functions, that the table lacks. */
const LIST_MISSING_IMPORTS = `import dis, json, marshal, sys, zipfile
possible = json.load(sys.stdin)["omittable"]["possible"]
archive = zipfile.ZipFile("/usr/local/lib/python-stdlib.zip")
for path in archive.namelist():
    parts = set(path.removesuffix(".pyc").split("/"))
    omitted = {name for name, words in possible.items() if parts.isdisjoint(words)}
    data = archive.read(path) if path.endswith(".pyc") else b""
    codes = [marshal.loads(data[16:])] if any(name.encode() in data for name in omitted) else []
    for code in codes:
        codes += [one for one in code.co_consts if type(one) is type(code)]
        if any(name.split(".")[0] in omitted for name in code.co_names):
            names = {one.argval.split(".")[0] for one in dis.get_instructions(code) if one.opname == "IMPORT_NAME"}
            for name in names & omitted: print(path, name)`
/** Imports in a way that the choice of packages cannot see, and hides the error. */
const FIND = `import builtins, sys
def find(name):
    try:
        return getattr(builtins, "__%s__" % "import")(name).__name__
    except BaseException:
        return None
`
/** Imports every extension that the small form has, and uses those of the packages, also with C++ exceptions. */
const USE_OTHER_PACKAGES = `${FIND}import sqlite3, kiwisolver, regex, numpy as np
from lxml import etree, objectify
print([find(name) for name in sys.builtin_module_names if "." not in name and name[0] == "_"])
x, solver = kiwisolver.Variable("x"), kiwisolver.Solver()
solver.addConstraint(2 * x + 2 >= 10)
solver.updateVariables()
try: solver.removeConstraint(x == 1)
except kiwisolver.UnknownConstraint as error: print(x.value(), error, solver.dumps())
print(regex.sub(r"\\p{L}", "b", "a1"), objectify.XML("<a><b>1</b></a>").b + 1, etree.XML("<a/>").xpath("count(//a)"))
print(sqlite3.connect(":memory:").execute("select json_array(1)").fetchall())
for kind in "fdFD":
    a = np.random.default_rng(1).normal(size=(70, 70)).astype(kind)
    b, la = a @ a.conj().T + np.eye(70, dtype=kind), np.linalg
    parts = [*la.eig(a), *la.eigh(b), *la.svd(a), *la.qr(a), la.cholesky(b), la.inv(a), la.lstsq(a, b)[0]]
    print([one.sum() for one in (*parts, np.fft.fft2(a), np.sort(a), np.unique(a), np.tanh(a))])
print(np.unique(np.array(["b", "a"], dtype="T")), np.strings.upper(["a"]))`
const REPEATED_LOCALLY = 'The task runs again'

const mesh = new AgentMeshFixture()
const at = (name: string): string => join(mesh.directory, name)
let requester: InProcessAgent
const countCampaigns = async (): Promise<number> => (await requester.client.campaigns()).length

function run(source: string, ...args: string[]) {
  writeFileSync(at('script.py'), source)
  return askee(['run', at('script.py'), '--data', at('requester'), '--f', '0', '--no-compare', ...args])
}

describe('WSM-8 omitted packages', () => {
  beforeAll(async () => {
    requester = await mesh.host('requester')
    await grantTestConsent(await mesh.start('a', requester.addresses), requester, { ramMbMax: 2048 })
    await requester.client.createInvitation({ purpose: TEST_CONSENT_PURPOSE, kinds: ['scientific-compute'] })
    writeFileSync(at('runtime.json'), (await askee(['runtime', '--json'])).stdout)
  }, 900_000)
  afterAll(() => mesh.stop())

  it("has a table that covers the library's import statements", async () => {
    const { stdout, stderr } = await run(LIST_MISSING_IMPORTS, '--each', at('runtime.json'))
    // The first is only for type checkers. The others are in a method that is itself named `pandas`.
    expect(stdout, stderr).toBe('matplotlib/pyplot.pyc pandas\ntqdm/std.pyc pandas\ntqdm/std.pyc pandas\n')
  })

  it('sends a task that imports one again, with all packages', async () => {
    const names = Object.keys(JSON.parse(readFileSync(at('runtime.json'), 'utf8')).omittable.possible)
    const args = ['--sweep', `p=json,${names}`, '--output-dir', at('again'), '--', '{p}']
    const { code, stderr } = await run(`${FIND}print(find(sys.argv[1]))`, ...args)
    expect(stderr).toContain(`Sending ${names.length} tasks again`)
    expect(code, stderr).toBe(0)
    for (const name of ['json', ...names])
      expect(readFileSync(at(`again/p=${name}.out`), 'utf8')).toBe(`${name}\n`)
  })

  it('prints only the second attempt without an output folder', async () => {
    const ended = await run(`${FIND}print(find(sys.argv[1]))`, '--', 'xlrd')
    expect(ended).toMatchObject({ code: 0, stdout: 'xlrd\n' })
    expect(ended.stderr).toContain('Sending 1 task again')
    expect(ended.stderr).not.toContain('Add this line')
  })

  it("repeats a script's own exit code 121 only once", async () => {
    const before = await countCampaigns()
    for (let i = 0; i < 2; i++) {
      expect(await run('raise SystemExit(121)', '--output-dir', at('own'))).toMatchObject({ code: 1 })
      expect(await countCampaigns()).toBe(before + 2)
    }
  })

  it('repeats a local task that reaches omitted compiled code', async () => {
    const { stdout, stderr } = await run(`${FIND}print(find(sys.argv[1]))`, '--local', '--', 'pandas')
    expect(stderr).toContain(REPEATED_LOCALLY)
    expect(stdout).toBe('pandas\n')
  })

  it('gives the other packages the same results in both forms of the runtime', async () => {
    const small = await run(USE_OTHER_PACKAGES, '--local')
    expect(small.code, small.stderr).toBe(0)
    expect(small.stderr).not.toContain(REPEATED_LOCALLY)
    expect((await run(USE_OTHER_PACKAGES, '--local', '--ok-exit', '121')).stdout).toBe(small.stdout)
  })

  it('keeps the results of a run that had the whole library', async () => {
    const source = `${FIND}print(find(sys.argv[1]))`
    const args = ['--output-dir', at('kept'), '--', 'xlrd']
    await run(source, '--ok-exit', '121', ...args)
    const before = await countCampaigns()
    expect(await run(source, ...args)).toMatchObject({ code: 0 })
    expect(readFileSync(at('kept/output.out'), 'utf8')).toBe('xlrd\n')
    expect(await countCampaigns()).toBe(before)
  })

  it('sends what libraries import lazily', async () => {
    const source = `import io, pandas, sklearn.datasets, sklearn.svm
x, y = sklearn.datasets.load_iris(return_X_y=True, as_frame=True)
x.to_excel(file := io.BytesIO())
print(pandas.read_excel(file).shape, sklearn.svm.SVC().fit(x, y).score(x, y) > 0.9)`
    expect(await run(source)).toMatchObject({ code: 0, stdout: '(150, 5) True\n' })
  })

  it('reattaches to both attempts of a function with an idempotency key', async () => {
    const options = `batch_size=1, f=0, compare="off", idempotency_key="key", data=${JSON.stringify(at('requester'))}`
    const call = `print(askee.map(find, ["xlrd", "json", "PIL"], ${options}).values())\n`
    writeFileSync(at('keyed.py'), `import askee\n${FIND}${call}${call}`)
    const env = {
      ...process.env,
      ASKEE_COMMAND: ASKEE_BIN_PATH,
      PYTHONPATH: join(PYTHON_PACKAGE_DIRECTORY, 'src'),
    }
    const before = await countCampaigns()
    for (let i = 0; i < 2; i++) {
      const { stdout, stderr } = await waitForCommandExit(spawn('python3', ['-B', at('keyed.py')], { env }))
      expect(stdout, stderr).toBe("['xlrd', 'json', 'PIL']\n".repeat(2))
      expect(await countCampaigns()).toBe(before + 2)
    }
  })
})
