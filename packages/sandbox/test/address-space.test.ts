import { execFileSync } from 'node:child_process'
import { describe, expect, it } from 'vitest'

const urlOf = (path: string): string => JSON.stringify(new URL(path, import.meta.url).href)

function runUnderLimit(gib: number, code: string, flags: string[] = []): string {
  const args = ['-c', `ulimit -Sv ${gib * 2 ** 20}; exec "$0" "$@"`, process.execPath, ...flags, '-e', code]
  return execFileSync('sh', args, { encoding: 'utf8' }).trim()
}

describe.runIf(process.platform === 'linux')('under ulimit -v', { timeout: 60_000 }, () => {
  it('SBX-3 avoids wasmtime, and refuses it with the reason if it is required', () => {
    const code = `import { chooseExecutor } from ${urlOf('../src/choose.ts')}
      import { silentLogger as logger, systemClock as clock, systemTimers as timers } from '@askee/core'
      for (const policy of ['best', 'native']) {
        const executor = chooseExecutor({ logger, clock, timers }, { policy })
        console.log(await executor.start().then(() => executor.describe().engine, (error) => error.message))
        await executor.stop()
      }`
    expect(runUnderLimit(4, code)).toMatch(/^v8\n.*ulimit -v allows 4.0$/i)
  })

  it("SBX-3 leaves V8 addresses for both of a task's memories", () => {
    const code = `console.log(...require(require('url').fileURLToPath(${urlOf('../src/v8/flags.ts')})).runnerFlags('/', []))`
    const allocate =
      'console.log([1, 1].map((initial) => new WebAssembly.Memory({ initial, maximum: 9 })).length + "")'
    expect(runUnderLimit(17, allocate, runUnderLimit(17, code).split(' '))).toBe('2')
  })
})
