/** Attempt 50: a system that forbids user namespaces, simulated by a namespace that allows no nested ones. */
import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { buildTaskFromInstructions } from '@askee/sandbox/testing'
import {
  createRunOutcome,
  type EscapeAttempt,
  type EscapeVariantResult,
  notApplicableOutcome,
} from '../attempt.ts'
import { describeFrame, encodeTaskFrames, waitForFinalFrame } from '../native-task.ts'
import { raiseChildPriorities } from '../processes.ts'
import { NAMESPACES_FORBIDDEN, NATIVE_BINARY_PATHS, WardenTestDriver } from '../warden.ts'

const NO_MORE = 'echo 0 > /proc/sys/user/max_user_namespaces && exec "$0" "$@"'
/** A command prefix that forbids user namespaces. It changes nothing outside its own namespace. */
export const NO_NAMESPACES_COMMAND_PREFIX = [
  '/usr/bin/unshare',
  '--user',
  '--map-root-user',
  '/bin/sh',
  '-c',
  NO_MORE,
]

export interface ProbeReport {
  readonly tier: string
  readonly layers: readonly { name: string; state: 'enforced' | 'missing'; detail: string }[]
}

/** Returns the `--probe` report of a warden started with the `command` prefix. */
export function probeWarden(command: readonly string[]): ProbeReport {
  const [file, ...args] = [...command, NATIVE_BINARY_PATHS.warden, '--probe']
  const { stdout, stderr } = spawnSync(file!, args, { encoding: 'utf8', env: {}, timeout: 60_000 })
  try {
    return JSON.parse(stdout) as ProbeReport
  } catch {
    throw new Error(`expected a report, received ${stdout}${stderr}`)
  }
}

async function outcome(policy: string): Promise<string> {
  const warden = new WardenTestDriver(policy, NO_NAMESPACES_COMMAND_PREFIX)
  void warden.ended.then(raiseChildPriorities(warden.pid))
  warden.sendTask(encodeTaskFrames(await buildTaskFromInstructions('')))
  const last = describeFrame(await waitForFinalFrame(warden), 2n ** 62n)
  await warden.close()
  return last
}

/** Checks that the executor policy `best` still uses the warden, whether or not wasmtime is installed. */
function bestExecutor(command: readonly string[]): EscapeVariantResult {
  const [file, ...args] = [
    ...command,
    process.execPath,
    fileURLToPath(new URL('../best.ts', import.meta.url)),
  ]
  const { stdout, stderr } = spawnSync(file!, args, { encoding: 'utf8', timeout: 120_000 })
  if (stdout === '') throw new Error(stderr)
  const chosen = stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
  const isIsolated =
    chosen.map(({ name }) => name).join() === 'native,v8' &&
    chosen.every(({ isolation }) => isolation.includes('seccomp'))
  return {
    name: 'the executor that best picks',
    contained: createRunOutcome(
      isIsolated && chosen.every(({ outcome }) => /^ null/.test(outcome)),
      chosen.map(({ name, isolation, reason }) => `${name}: ${reason ?? isolation.join(', ')}`).join('; '),
    ),
    withoutSeccomp: notApplicableOutcome('the choice does not depend on it'),
    control: createRunOutcome(
      chosen.every(({ tier }) => tier === 'process'),
      'namespaces are missing',
    ),
  }
}

async function blocked(): Promise<readonly EscapeVariantResult[]> {
  if (NAMESPACES_FORBIDDEN) return [bestExecutor([])]
  const report = probeWarden(NO_NAMESPACES_COMMAND_PREFIX)
  const missing = report.layers.filter(({ state }) => state === 'missing').map(({ name }) => name)
  const names = missing.includes('user-namespace') && missing.includes('empty-root')
  const refused = await outcome('')
  const allowed = await outcome('tier process')
  const open = probeWarden([])
  const contained = createRunOutcome(
    report.tier === 'process' && names,
    `tier ${report.tier}; missing: ${missing.filter((name) => !/cgroup-|duty/.test(name)).join(', ')}`,
  )
  return [
    {
      name: 'declared',
      contained,
      withoutSeccomp: notApplicableOutcome('what is declared missing does not depend on it'),
      control: createRunOutcome(open.tier === 'contained', `not blocked: tier ${open.tier}`),
    },
    {
      name: 'a consent that demands contained',
      contained: createRunOutcome(refused.startsWith('refused: tier'), refused.slice(0, 60)),
      withoutSeccomp: notApplicableOutcome('refused before any byte of a task'),
      control: createRunOutcome(/^ null/.test(allowed), 'one that does not: runs'),
    },
    bestExecutor(NO_NAMESPACES_COMMAND_PREFIX),
  ]
}

export const namespaceEscapeAttempts: readonly EscapeAttempt[] = [
  {
    number: 50,
    name: 'user namespaces blocked',
    expected: 'lower tier declared, never silent',
    run: blocked,
  },
]
