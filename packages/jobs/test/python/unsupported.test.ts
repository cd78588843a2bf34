import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { SourceAnalyzer } from '../../src/python/analysis.ts'
import { ADDED_MODULES } from '../../src/python/launcher.ts'
import { pythonLimits } from '../../src/python/limits.ts'
import {
  adviseOnUnsupported,
  checkUnsupported,
  hasTraceback,
  UNSUPPORTED,
} from '../../src/python/unsupported.ts'
import { context } from '../context.ts'
import { ABSENT_RUNTIME, hasPython, PYTHON } from './interpreters.ts'

const IMPORTS = 'import os, sys, contextlib, multiprocessing as mp\nfrom subprocess import run as start\n'
/** The bodies of functions, and whether each always fails. */
const BODIES: readonly (readonly [string, boolean])[] = [
  ['os.system("ls")', true],
  ['text = start(\n  ["ls"],\n).stdout', true],
  ['import socket\nwith socket.socket() as one: pass', true],
  ['with open("a"):\n  worker = mp.Process(target=print)\n  worker.start()', true],
  ['worker = mp.Process(target=print)', false],
  ['if sys.argv: os.system("ls")', false],
  ['done = os.system("ls") if sys.argv else 0', false],
  ['for name in sys.argv:\n  start(name)', false],
  ['try:\n  start("ls")\nexcept OSError:\n  pass', false],
  ['with contextlib.suppress(OSError):\n  start("ls")', false],
  ['if sys.argv:\n  return\nstart("ls")', false],
  ['if sys.argv: sys.exit()\nstart("ls")', false],
  ['os.system = print\nos.system("ls")', false],
  ['def unused():\n  start("ls")', false],
]
/** The end of the traceback of `asyncio.run` in the default runtime. */
const ASYNCIO_FAILURE = `  File "asyncio/selector_events.py", line 121, in _make_self_pipe
  File "socket.py", line 628, in _fallback_socketpair
OSError: [Errno 40] a task has no network`
const define = (body: string): string => `${IMPORTS}def main():\n${body.replace(/^/gm, '  ')}\n`

async function check(script: string, mayFail = false): Promise<string> {
  const setting = { limits: pythonLimits(true), runtime: ABSENT_RUNTIME, python: PYTHON }
  const facts = await new SourceAnalyzer(setting, context).analyze([
    { bytes: Buffer.from(script), isScript: true },
  ])
  const checks = [...facts.values()].map((file) => file.checks)
  const messages: unknown[] = []
  try {
    checkUnsupported('s.py', checks, { mayFail, wantsAdvice: true }, (event) =>
      messages.push('message' in event && event.message),
    )
  } catch (error) {
    return String(error)
  }
  return messages.join()
}

it.runIf(hasPython).each(BODIES)(
  'WSM-11 refuses a script only if it always fails, and otherwise warns: %s',
  async (body, fails) => {
    const script = `${define(body)}if __name__ == "__main__":\n  sys.exit(main())\n`
    expect(await check(script)).toMatch(fails ? /s\.py runs `.*A task .*Nothing was sent/ : /^s\.py has `/)
    expect([await check(define(body)), await check(script, true)].join()).not.toContain('Nothing was sent')
  },
)

it
  .runIf(hasPython)
  .each([
    'launch = os.system\nif sys.argv: launch = print\nlaunch("ls")',
    'def main(): os.system("ls")\ndef main(): pass\nmain()',
    'def main():\n  os.system("ls")\n  yield\nmain()',
    '@contextlib.contextmanager\ndef main(): os.system("ls")\nmain()',
    'if sys.argv:\n  from helper import start\ncode, out = start("ls")',
    'def main(): os.system("ls")\nif sys.argv: main = dict\na, b = main()',
    'def main(start): start("ls")\nmain(print)',
    'from threading import Thread\nThread.start = Thread.run\nThread(target=lambda: 1).start()',
    'def main(): return main()\nif __name__ == "worker": os.system("ls")\nmain()',
  ])('WSM-11 does not refuse a script whose failing call is replaced or never runs: %s', async (code) => {
  expect(await check(IMPORTS + code)).not.toContain('Nothing was sent')
})

it.runIf(hasPython)('WSM-11 refuses functions by the same rules, and knows the same stand-ins', () => {
  const folder = mkdtempSync(join(tmpdir(), 'askee-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const code = `import askee, json, pathlib, runpy, sys
table, folder, sources = json.load(sys.stdin)
def fails(path, source):
    path.write_text(source)
    try: askee._shipping.unsupported.refuse_unsupported(runpy.run_path(str(path))["main"], table)
    except askee.AskeeError: return True
    return False
print(json.dumps([askee._guest.stand_ins.ADDED_MODULES, [fails(pathlib.Path(folder, f"{at}.py"), one) for at, one in enumerate(sources)]]))`
  const input = JSON.stringify([UNSUPPORTED, folder, BODIES.map(([body]) => define(body))])
  const cwd = new URL('../../../python/src/', import.meta.url)
  expect(JSON.parse(execFileSync('python3', ['-Bc', code], { cwd, input, encoding: 'utf8' }))).toEqual([
    ADDED_MODULES,
    BODIES.map(([, fails]) => fails),
  ])
})

it.runIf(hasPython)('WSM-11 explains that a function cannot use asyncio', () => {
  const code = `import askee, json, sys
table, traceback = json.load(sys.stdin)
print(askee._limits.Limits(table).advise(traceback.splitlines()[-1], traceback))`
  const input = JSON.stringify([{ unsupported: UNSUPPORTED }, ASYNCIO_FAILURE])
  const cwd = new URL('../../../python/src/', import.meta.url)
  expect(execFileSync('python3', ['-Bc', code], { cwd, input, encoding: 'utf8' })).toContain(
    'cannot run asyncio',
  )
})

it.runIf(hasPython)('WSM-11 says nothing about mere imports', async () => {
  expect(await check(`${IMPORTS}"""\nos.system("ls")\n"""\nmp.Pool().map(print, [])  # start("ls")`)).toBe('')
})

it('WSM-11 explains an exception of a task, and does not take it for an answer', () => {
  const stderr = Buffer.from(`Traceback:\n  File "s.py", line 1\nRuntimeError: can't start new thread\n`)
  expect(adviseOnUnsupported(stderr)).toContain('Use a Pool')
  expect(adviseOnUnsupported(Buffer.from(ASYNCIO_FAILURE))).toContain('cannot run asyncio')
  expect([stderr, Buffer.from('no match\n')].map(hasTraceback)).toEqual([true, false])
})

it.for([
  ["RuntimeError: can't start new thread", true],
  ["ModuleNotFoundError: No module named '_ctypes'", true],
  ['ValueError: empty', false],
] as const)(
  'WSM-12 names exclude_modules if a sent package lacks something in a task: %s',
  ([error, isNamed]) => {
    const stderr = Buffer.from(`  File "/usr/local/lib/askee-packages/busy/a.py", line 1, in run\n${error}`)
    expect(adviseOnUnsupported(stderr)?.includes('# askee: exclude_modules=busy') ?? false).toBe(isNamed)
  },
)
