import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { locateNativeBinaries } from '@askee/sandbox'
import { expect, it } from 'vitest'
import { askee } from '../../fixtures/askee.ts'
import { fetchInterpreters } from '../../fixtures/interpreters.ts'
import { RUN_COMMAND_TIMEOUT_MS, RunCommandFixture } from '../../fixtures/run-fleet.ts'

const JAVASCRIPT =
  'const depth = (n) => n && 1 + depth(n - 1); console.log([0.1 + 0.2, Math.sin(1), depth(100)].join())'

// interrupted.test.ts compares the engines on CPython.
it('WSM-1 QuickJS gives the same output for the same fuel on wasmtime and on V8', async ({ skip }) => {
  const native = locateNativeBinaries()
  if ('missing' in native) return skip(native.missing)
  const interpreters = fetchInterpreters()
  if (typeof interpreters === 'string') return skip(interpreters)
  try {
    const run = async (executor: string) => {
      const options = ['--local', '--executor', executor, '--wall-seconds', '1100']
      const ended = await askee(['run', interpreters.quickjs, ...options, '--', '-e', JAVASCRIPT])
      // CPU time differs between engines.
      return { ...ended, stderr: ended.stderr.replace(/^running: .*\n| \(\S+ of CPU time\)/gm, '') }
    }
    const onV8 = await run('portable')
    expect(onV8.stdout).toMatch(/,100\n$/)
    // Standard error ends with the fuel used.
    expect(onV8.stderr).toMatch(/: \d{7,} units of fuel$/m)
    expect(await run('native')).toEqual(onV8)
  } finally {
    interpreters.remove()
  }
})

/** Typical research inputs: a script and an SQLite database. The query sums integers, because SQLite 3.43 changed how floats are summed. */
const SCRIPTS = {
  python: `import sqlite3, statistics, sys
def depth(n): return n and 1 + depth(n - 1)
table = sqlite3.connect(sys.argv[1]).execute("select b % 3, avg(a) / 7.0 from t group by 1 order by 1").fetchall()
print(table, statistics.stdev(mean for _, mean in table), depth(500))`,
  quickjs: `const depth = (n) => n && 1 + depth(n - 1)
const words = 'to be or not to be'.split(' ')
console.log(JSON.stringify([Object.groupBy(words, (word) => word), 0.1 + 0.2, Math.sin(1), depth(100)]))`,
} as const

it(
  'CMP-9 Python (with SQLite) and JavaScript give the same output as in a local run, despite a cheating node',
  async ({ skip }) => {
    const interpreters = fetchInterpreters()
    if (typeof interpreters === 'string') return skip(interpreters)
    const { python, quickjs, remove } = interpreters
    const fleet = await RunCommandFixture.start(4, 1)
    const { folder } = fleet
    try {
      const database = join(folder, 'readings.db')
      const make = `import sqlite3, sys
with sqlite3.connect(sys.argv[1]) as db:
    db.execute("create table t (a, b)")
    db.executemany("insert into t values (?, ?)", ((n, n * n) for n in range(5000)))`
      execFileSync('python3', ['-c', make, database])
      const [query, script] = [join(folder, 'query.py'), join(folder, 'words.js')]
      writeFileSync(query, SCRIPTS.python)
      writeFileSync(script, SCRIPTS.quickjs)
      const cases = [
        [python, database, ['--files', query, '--', 'query.py', '{}'], ['python3', query, database]],
        [quickjs, script, ['--', '{}'], [process.execPath, script]],
      ] as const
      for (const [program, input, args, [command, ...rest]] of cases) {
        const expected = execFileSync(command, rest, { encoding: 'utf8' })
        const out = join(folder, `out of ${basename(program)}`)
        const run = await fleet.run(program, '--each', input, '--output-dir', out, ...args)
        expect(run, run.stderr).toMatchObject({ code: 0 })
        expect(readFileSync(join(out, `${basename(input)}.out`), 'utf8')).toBe(expected)
      }
    } finally {
      await fleet.stop()
      remove()
    }
  },
  RUN_COMMAND_TIMEOUT_MS,
)
