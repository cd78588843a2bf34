/** What a script's task reports on the real runtime, in the local sandbox. */
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import {
  DEFAULT_RUN_OPTIONS,
  type JobEvent,
  planJob,
  runJobLocally,
} from '../../../packages/jobs/src/index.ts'

const root = realpathSync(mkdtempSync(join(tmpdir(), 'askee-reports-')))
const CASES = {
  quiet: 'logging.warning(tempfile.mkstemp()[0]); time.perf_counter(); gzip.open("a.gz", "w").close()',
  glob: 'print(glob.glob("unsent/*.txt"), flush=True); os._exit(0)',
  error: 'datetime.datetime.utcnow(); open("absent")',
  package: 'import stamp',
  absolute: `print(open(${JSON.stringify(join(root, 'sent/a.txt'))}).read(), (HERE / "sent/a.txt").read_text())`,
  database: 'import sqlite3; sqlite3.connect("old.db").close(); os.remove("old.db")',
  variable: 'os.getenv("PATH"); os.getenv("NO_SUCH_VARIABLE")',
  modules: 'import pkgutil, terms; print(list(pkgutil.iter_modules(terms.__path__)))',
  otherModules: 'import pkgutil, stamp; list(pkgutil.iter_modules([*stamp.__path__, "."]))',
  locale: 'import locale; locale.setlocale(locale.LC_ALL, "")',
  home: 'open(os.path.expanduser("~/table.csv"), "w").close(); open("/tmp/table.csv", "w").close()',
}
const SCRIPT = `import datetime, glob, gzip, logging, os, pathlib, sys, tempfile, time
HERE = pathlib.Path(__file__).resolve().parent
${Object.entries(CASES)
  .map(([name, code]) => `if sys.argv[1] == "${name}": ${code}`)
  .join('\n')}`
const FILES = {
  's.py': SCRIPT,
  'stamp/__init__.py': 'import datetime\nTODAY = datetime.date.today()',
  'terms/__init__.py': '',
  'terms/secret_key_rate.py': 'RATE = 500',
  'sent/a.txt': '7',
  'unsent/b.txt': '8',
  'old.db': '',
}
const notices: string[] = []
const results = new Map<string, { stdout: string; stderr: string; files: string[] }>()

function emit(event: JobEvent): void {
  if ('code' in event && /^(?:task-failed|unreturned-file)$/.test(event.code)) notices.push(event.message)
  if (event.type !== 'result') return
  const { stdout, stderr, files } = event.read()
  const [out = '', error = ''] = [stdout, stderr].map((bytes) => Buffer.from(bytes).toString())
  results.set(event.name, { stdout: out, stderr: error, files: files.map(({ path }) => path) })
}

beforeAll(async () => {
  for (const [name, text] of Object.entries(FILES)) {
    mkdirSync(dirname(join(root, name)), { recursive: true })
    writeFileSync(join(root, name), text)
  }
  const sweep = [{ name: 'case', values: Object.keys(CASES) }]
  const options = { ...DEFAULT_RUN_OPTIONS, sweep, files: ['sent'], all: true }
  const context = { emit, root, usesStdio: false, takesFiles: true }
  await runJobLocally(await planJob('s.py', ['{case}'], options, context))
}, 300_000)

afterAll(() => rmSync(root, { recursive: true }))

it('WSM-12 a script reports an unsent folder and a lost file, and nothing else', () => {
  expect(notices).toEqual([
    expect.stringMatching(/^case=glob: looked for unsent, .* Add --files unsent;/),
    expect.stringMatching(/^case=database: looked for old.db, /),
    expect.stringMatching(/^case=variable: read the environment variable PATH, [^;]*; if /),
    expect.stringMatching(
      /^case=modules: listed a folder of modules, but terms.secret_key_rate.py is withheld/,
    ),
    expect.stringMatching(/^case=home created .* \/tmp\/table.csv/),
  ])
})

it('WSM-12 a script that chooses a locale fails', () => {
  expect(results.get('case=locale')?.stderr).toContain('a task has only the C locale')
})

it('WSM-12 a script finds a sent file at its absolute path', () => {
  expect(results.get('case=absolute')?.stdout).toBe('7 7\n')
})

it('WSM-12 the observer leaves no trace in warnings, tracebacks and files', () => {
  const { stderr = '' } = results.get('case=error') ?? {}
  expect(stderr).toMatch(/^s\.py:5: DeprecationWarning/)
  expect(stderr.match(/(?<=File ")[^"]+/g)).toEqual(['<string>', 's.py'])
  expect([...results.values()].flatMap(({ files }) => files)).toEqual(['a.gz', 'home/table.csv'])
})
