/** A stand-in agent for the test that kills it. It starts tasks and prints their pids. */
import { readdirSync, readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import {
  createNativeExecutor,
  createPortableExecutor,
  createSandboxedV8Executor,
  type Executor,
  locateNativeBinaries,
} from '../src/index.ts'
import { buildExecutionRequest, buildManuallyMeteredTask } from '../src/testing/index.ts'
import { testComponents } from './quiet-logger.ts'
import { raiseSandboxPriority } from './support/sandbox-priority.ts'

const kind = process.argv[2]
const binaries = locateNativeBinaries()
const stopRaising = kind === 'v8' ? raiseSandboxPriority() : undefined
const executor = createExecutor()
await executor.start()
const module = await buildManuallyMeteredTask('(loop $again (br $again))')
// The limit must not end a task before a test gives up waiting for its end.
const request = buildExecutionRequest(module, { limits: { wallTime: 600_000 } })
const running = await executor.execute(request)
const frozen = await executor.execute(request)
for (const execution of [running, frozen]) {
  const { cpuTime } = await execution.usage()
  while ((await execution.usage()).cpuTime < cpuTime + 100) await sleep(20)
}
if (kind !== 'none') await frozen.freeze()
stopRaising?.()

function createExecutor(): Executor {
  const spareIdle = 600_000
  if ('warden' in binaries && kind === 'v8') {
    return createSandboxedV8Executor(testComponents, { warden: binaries.warden, spareIdle })
  }
  if ('warden' in binaries && kind === 'native')
    return createNativeExecutor(testComponents, { binaries, spareIdle })
  return createPortableExecutor(testComponents, {
    niceness: 0,
    spareIdle,
    wrapper: kind === 'none' ? 'none' : 'probe',
  })
}

/** Returns the parent's pid from /proc, or an empty string if the process has exited. */
function parentOf(pid: string): string {
  try {
    const line = readFileSync(`/proc/${pid}/stat`, 'latin1')
    return line.slice(line.lastIndexOf(')') + 2).split(' ')[1] ?? ''
  } catch {
    return ''
  }
}

const parents = new Map(readdirSync('/proc').map((pid) => [pid, parentOf(pid)]))
const below = (pid: string): string[] =>
  [...parents].filter(([, parent]) => parent === pid).flatMap(([child]) => [child, ...below(child)])
console.log(below(String(process.pid)).join(' '))
