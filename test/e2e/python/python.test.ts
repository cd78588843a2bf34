import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { compileNativeAndWasi, runNative } from '../../../packages/wasi/test/programs/compile.ts'
import { askee } from '../../fixtures/askee.ts'
import {
  PYTHON_PACKAGE_PATH,
  PythonProjectFixture,
  pythonTestSkipReason,
} from '../../fixtures/python-folder.ts'

const folder = new PythonProjectFixture()
const at = (name: string): string => folder.at(name)
const python = (code: string) => folder.python(code)
const reason = pythonTestSkipReason()

describe.skipIf(reason !== null)(`askee for Python${reason === null ? '' : `: ${reason}`}`, () => {
  beforeAll(() => folder.start(), 600_000)
  afterAll(() => folder.stop())

  it('CMP-9 the example of a compiled program in the Python guide runs verbatim with only the askee package installed', async () => {
    const guide = readFileSync(join(PYTHON_PACKAGE_PATH, '../../docs/researchers/python.md'), 'utf8')
    const [, section = ''] = guide.split('\n## Run a compiled program from Python\n')
    const { stdout } = await python(/```python\n(.*?)```/s.exec(section)?.[1] ?? '')
    expect(stdout.trimEnd().split('\n').sort()).toEqual([
      '0 2 numbers, mean 2.000000, deviation 0.500000',
      '1 4 numbers, mean 4.500000, deviation 1.118034',
      '2 4 numbers, mean 5.937500, deviation 2.906754',
    ])
  })

  it('CMP-9 the Python API passes arguments and files to a program, and returns its output and errors', async () => {
    const programs = compileNativeAndWasi('words.c')!
    writeFileSync(at('words.wasm'), programs.wasi)
    const text = 'To be, or not to be: größer\n'.repeat(4000)
    writeFileSync(at('größe.txt'), text)
    const { stdout } = await python(`
import askee, json, pathlib
program = pathlib.Path("words.wasm")
text = pathlib.Path("größe.txt")
first, = askee.map(program, [text], args=["{}"], files=["my-task/numbers.txt"], deadline_minutes=5)
beside, = askee.map(program, [b"not this"], args=["größe.txt"], files=["my-task/numbers.txt", text])
assert beside.text == first.text
failed, = askee.map(program.read_bytes(), [b""], args=["no such file"])
try:
    failed.text
except askee.TaskFailed as error:
    print(json.dumps([first.text, {k: v.decode() for k, v in first.files.items()}, str(error)]))
`)
    const files = [{ path: 'größe.txt', bytes: Buffer.from(text) }]
    const native = runNative(programs.native, { args: ['größe.txt'], stdin: Buffer.from(''), files, env: {} })
    programs.remove()
    expect(JSON.parse(stdout)).toEqual([
      native.stdout.toString(),
      { 'made/count.txt': native.files[0]?.bytes.toString() },
      'input 0: the program ended with exit code 3: no such file: No such file or directory',
    ])
  })

  it('CMP-9 the Python API can resume an interrupted loop over results, and can cancel a campaign', async () => {
    const { stdout, stderr } = await python(`
import askee, logging, signal, threading
results = askee.map("my-task/task.wasm", [f"{i} {i}" for i in range(6)])
for first in results:
    break
print(sorted([first.index, *(result.index for result in results)]), list(results))
waiting = askee.map("my-task/task.wasm", ["1"], purpose="nobody agreed to this")
show = logging.lastResort.handle
def interrupt(told):
    logging.lastResort.handle = show
    show(told)
    signal.pthread_kill(threading.main_thread().ident, signal.SIGINT)
logging.lastResort.handle = interrupt
try:
    next(waiting)
except KeyboardInterrupt:
    waiting.cancel()
print(*(result.error for result in waiting))
`)
    expect(stderr).toContain('A consent must cover the purpose "nobody agreed to this"')
    expect(stderr).toMatch(/Job (\w+) goes on.*\nJob \1 was cancelled/)
    expect(stdout.split('\n')).toEqual([
      '[0, 1, 2, 3, 4, 5] []',
      'no result: cancelled by its requester: cancelled in Python',
      '',
    ])
  })

  it('CMP-24 a script that runs again continues its job, whose results another process reads by its name', async () => {
    const send = (inputs: string) =>
      python(`import askee\nprint(askee.map("my-task/task.wasm", ${inputs}, name="means").id)`)
    const first = await send('["1", "2"]')
    const second = await send('["3", "2", "1"]')
    expect(second).toMatchObject({
      stdout: first.stdout,
      stderr: expect.stringContaining('2 of 3 items were sent before'),
    })
    const { stdout } = await python(
      'import askee\nprint(*(one.text.split()[3] for one in askee.results("means")))',
    )
    expect(stdout).toBe('3.000000, 2.000000, 1.000000,\n')
    // A list that only overlaps is another job.
    expect((await send('["3", "4"]')).stdout).not.toBe(first.stdout)
    const refused = await python(`import askee
for name in ("1+1 ä", "means"):
    try:
        print(len(askee.results(name)))
    except askee.AskeeError as error:
        print(error.code, name in str(error))`)
    expect([refused.stdout, refused.stderr]).toEqual([
      'compute/unknown-campaign True\n2\n',
      expect.stringContaining('2 jobs of one script have this name'),
    ])
    const printed = await askee(['results', first.stdout.trim(), '--json', '--data', at('requester')])
    const { tasks }: { tasks: { index: number; name: string }[] } = JSON.parse(printed.stdout)
    expect(tasks.map(({ index, name }) => `${index} ${name}`).sort()).toEqual(['0 0', '1 1', '2 2'])
  })

  it('CMP-24 a list without an item reuses the other results in a job of its own, which outlives the first', async () => {
    const run = (inputs: string) =>
      python(
        `import askee\nresults = askee.map("my-task/task.wasm", ${inputs}, name="shorter")\nlist(results)\nprint(results.id, end="")`,
      )
    const first = await run('["11", "987654321", "13"]')
    const second = await run('["13", "14", "11"]')
    expect(second.stderr).toContain(`Reusing 2 results of job ${first.stdout.slice(0, 12)}`)
    const read = (job: string) =>
      python(`import askee\nprint(*(one.text.split()[3][:2] for one in askee.results("${job}")))`)
    expect((await read(first.stdout)).stdout).toBe('11 98 13\n')
    const byName = await askee(['results', 'shorter', '--json', '--data', at('requester')])
    expect(JSON.parse(byName.stdout)).toMatchObject({ id: second.stdout, confidence: { results: 3 } })

    await askee(['jobs', 'delete', first.stdout, '--data', at('requester')])
    expect((await read('shorter')).stdout).toBe('13 14 11\n')
    const { stdout } = await python(`
import askee, zipfile
path = askee.record("shorter", "shorter.zip")
with zipfile.ZipFile(path) as record:
    has_removed_item = any(b"987654321" in record.read(name) for name in record.namelist())
print(askee.verify(path, sample="all")["replays"]["equal"], has_removed_item)
`)
    expect(stdout).toBe('3 False\n')
  })

  it('CMP-24 the Python API saves and verifies a record, and raises if it differs', async () => {
    const { stdout } = await python(`
import askee, os
results = askee.map("my-task/task.wasm", ["1 2"], name="recorded")
list(results)
# The record comes from the job's agent, even if that is not the default one.
os.environ["XDG_DATA_HOME"] = os.path.abspath("elsewhere")
path = askee.record(results, "job.zip", authors=["-A. Name"], license="CC0-1.0")
print(askee.verify(path, sample="all")["replays"]["equal"])
path.write_bytes(path.read_bytes().replace(b"mean 1.5", b"mean 2.5"))
try:
    askee.verify(path)
except askee.AskeeError as error:
    print(error.code, "- task " in str(error))
`)
    expect(stdout).toBe('1\nrecord/different True\n')
  })

  it('CLI-1 the Python API raises exceptions with readable messages', async () => {
    writeFileSync(at('component.wasm'), Uint8Array.of(0, 0x61, 0x73, 0x6d, 0x0d, 0, 1, 0))
    const { stdout } = await python(`
import askee
def tried(*given, **options):
    try:
        askee.map(*given, **options)
    except askee.AskeeError as error:
        print(error.code, error)
tried("my-task/task.wasm", ["1"], data="nowhere")
tried("nothing.wasm", ["1"])
tried("component.wasm", ["1"])
tried("my-task/task.wasm", [])
tried("my-task/task.wasm", ["1"], kind="ml-training")
`)
    const lines = stdout.trim().split('\n')
    expect(lines.map((line) => line.split(' ')[0])).toEqual([
      'client/unreachable',
      'askee/cannot-read',
      'wasm/malformed',
      'askee/no-inputs',
      'askee/which-kind',
    ])
    expect(lines[0]).toMatch(/Start it with: askee agent.*name it with data=/)
    expect(lines[2]).toContain('clang --target=wasm32-wasi')
  })
})
