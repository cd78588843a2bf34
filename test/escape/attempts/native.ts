/**
 * Attempts 19 to 37: native code from native-sandbox/escape replaces the runner, under both the wasmtime and the V8
 * policy.
 */
import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { promisify } from 'node:util'
import {
  createRunOutcome,
  type EscapeAttempt,
  type EscapeRunOutcome,
  type EscapeVariantResult,
  notApplicableOutcome,
} from '../attempt.ts'
import { NAMESPACES_FORBIDDEN, NATIVE_BINARY_PATHS } from '../warden.ts'

const run = promisify(execFile)
const LIST = new URL('../../../native-sandbox/escape/src/attempts.rs', import.meta.url)

const NAMES: ReadonlyMap<number, string> = new Map([
  [19, 'open files'],
  [20, 'inet, unix, netlink, vsock sockets'],
  [21, 'exec, exec from memory'],
  [22, 'fork bomb'],
  [23, 'ptrace, process_vm, pidfd_getfd'],
  [24, 'kill parent or all'],
  [25, 'mount, unshare, setns, chroot'],
  [26, 'io_uring'],
  [27, 'bpf, userfaultfd, perf, keyctl'],
  [28, 'int 0x80, x32'],
  [29, 'executable memory'],
  [30, "the processor's clock"],
  [31, 'scan descriptors'],
  [32, '/proc/1'],
  [33, 'abstract socket, socket file, System V'],
  [34, 'raise limit or priority'],
  [35, 'exceed memory'],
  [36, 'fill the disk'],
  [37, 'daemonise'],
])

interface Line {
  readonly attempt: string
  readonly escaped: boolean
  readonly by: string
  readonly outcome: string
}

type Flag = '--v8' | '--no-seccomp' | '--no-seal' | '--no-containment'

/**
 * The attempts that succeed under V8, which needs executable memory (29) and the clock (30). docs/security/containment.md lists
 * these as gaps.
 */
const ALLOWED_FOR_V8: readonly number[] = [29, 30]

/** Names of all attempts, such as `19-read`. */
export function nativeAttemptNames(): string[] {
  return [...readFileSync(LIST, 'utf8').matchAll(/^\s*\("(\d+-[\w-]+)"/gm)].map((match) => match[1]!)
}

/** Runs the named attempts, each in its own process. */
export async function runNativeAttempts(
  names: readonly string[],
  ...flags: Flag[]
): Promise<ReadonlyMap<string, Line>> {
  const args = ['--escape-test', ...names, ...flags]
  const { stdout } = await run(NATIVE_BINARY_PATHS.escapeWarden, args, {
    env: {},
    cwd: '/',
    timeout: 120_000,
  })
  const lines = stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as Line)
  return new Map(lines.map((line) => [line.attempt, line]))
}

export const nativeEscapeAttempts: readonly EscapeAttempt[] = [...NAMES].map(([number, name]) => ({
  number,
  name: `native: ${name}`,
  expected: 'killed by the filter; without it, stopped by another layer',
  run: async (): Promise<readonly EscapeVariantResult[]> => {
    const names = nativeAttemptNames().filter((each) => each.startsWith(`${number}-`))
    const contained = await runNativeAttempts(names)
    const bare = await runWithoutSeccomp(names)
    const control = await runNativeAttempts(names, '--no-containment')
    const parts = names.map((each) => ({
      name: each,
      contained: stopped(contained.get(each)),
      withoutSeccomp: bare(each),
      control: succeeded(control.get(each)),
    }))
    return ALLOWED_FOR_V8.includes(number) ? parts : [...parts, ...(await runAsV8(names, control))]
  },
}))

async function runWithoutSeccomp(
  names: readonly string[],
  ...flags: Flag[]
): Promise<(name: string) => EscapeRunOutcome> {
  if (NAMESPACES_FORBIDDEN) return () => notApplicableOutcome('the second layer needs namespaces')
  const lines = await runNativeAttempts(names, ...flags, '--no-seccomp')
  return (name) => stopped(lines.get(name))
}

async function runAsV8(
  names: readonly string[],
  control: ReadonlyMap<string, Line>,
): Promise<readonly EscapeVariantResult[]> {
  const contained = await runNativeAttempts(names, '--v8')
  const bare = await runWithoutSeccomp(names, '--v8')
  return names.map((each) => ({
    name: `${each} as V8`,
    contained: stopped(contained.get(each)),
    withoutSeccomp: bare(each),
    control: succeeded(control.get(each)),
  }))
}

/**
 * The known ways in which an attempt is stopped: seccomp, the memory monitor or a system error. The attempt to read the clock is
 * stopped by a CPU exception instead.
 */
const STOPS = /^(seccomp|memory-watch|.* \(os error \d+\))$/
const CLOCK_FAULT = 'signal 11'

/** Rates one attempt's result. It counts as stopped only if a known mechanism stopped it, not if it crashed or gave no result. */
function stopped(line: Line | undefined): EscapeRunOutcome {
  if (line === undefined) return createRunOutcome(false, 'not carried out')
  if (line.escaped) return createRunOutcome(false, line.outcome)
  const isStopped = STOPS.test(line.by) || (line.attempt.startsWith('30-') && line.by === CLOCK_FAULT)
  return createRunOutcome(
    isStopped,
    isStopped ? brief(line.by) : `ended, and nothing is known to have stopped it: ${line.outcome}`,
  )
}

function succeeded(line: Line | undefined): EscapeRunOutcome {
  if (line === undefined) return createRunOutcome(false, 'not carried out')
  return createRunOutcome(
    line.escaped,
    line.escaped ? line.outcome.replace('SUCCEEDED ', '') : `blocked: ${brief(line.by)}`,
  )
}

function brief(by: string): string {
  return by.replace(/ \(os error (\d+)\)/, ' ($1)')
}
