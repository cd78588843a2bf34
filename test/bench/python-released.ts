/** What a scikit-learn job costs a new volunteer, side by side with 0.4.0. */
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { raiseNestedSandboxPriority } from '../../packages/sandbox/test/support/sandbox-priority.ts'
import { ASKEE_BIN_PATH } from '../fixtures/askee.ts'
import { AgentMeshFixture } from '../fixtures/mesh.ts'
import { buildReleasedVersion, RECENT_RELEASES, shareNativeSandbox } from '../fixtures/released.ts'
import { CpuTimeMeter, listChildren, watchSandbox } from './cpu-time.ts'
import { type BenchmarkResult, formatFigure, type ProgressLogger } from './measure.ts'
import { startAskee } from './peers-systems.ts'
import { parseReceivedBytes, SOCKET_STATISTICS_COMMAND } from './tcp-bytes.ts'

const TASKS = 40
/** The default of a home. On fast lines, downloads are not compressed. */
const BANDWIDTH_MBPS = 10
/** Runs a job for each line of its input. */
const CLIENT = `import askee, sys
def echo(item):
    from sklearn.ensemble import RandomForestClassifier
    return item
for line in sys.stdin:
    items = [f"{line}{i}" for i in range(${TASKS})]
    print(askee.map(echo, items, batch_size=1, data="requester", compare="off", f=0, referee=False).values() == items, flush=True)
`

interface VolunteerCost {
  /** CPU time of one warm task in the agent and its sandboxes, and in those alone. */
  readonly taskMs: number
  readonly sandboxMs: number
  readonly downloadMb: number
}

/** M-31: a task's fixed cost, and a new volunteer's download. */
export async function measurePythonVolunteer(log: ProgressLogger): Promise<BenchmarkResult[]> {
  using cleanup = new DisposableStack()
  cleanup.defer(raiseNestedSandboxPriority())
  const now = await measureCost('this version', ASKEE_BIN_PATH, log)
  const released = buildReleasedVersion(RECENT_RELEASES['0.4.0'])
  shareNativeSandbox(released)
  const before = await measureCost('0.4.0', released.main, log)
  const common = { id: 'M-31', least: Number.POSITIVE_INFINITY, better: 'lower' } as const
  return [
    {
      ...common,
      what: "an empty task with scikit-learn: the volunteer's CPU time ÷ 0.4.0's",
      value: now.taskMs / before.taskMs,
      unit: '×',
      aim: 1 / 6,
      references: [{ what: 'the sandboxes alone', value: now.sandboxMs / before.sandboxMs }],
      control: { what: '0.4.0', value: 1 },
    },
    {
      ...common,
      what: "a new volunteer's download for a job with scikit-learn",
      value: now.downloadMb,
      unit: 'MB',
      aim: 75,
      references: [{ what: '0.4.0', value: before.downloadMb }],
      control: { what: '0.4.0', value: before.downloadMb },
    },
  ]
}

function rootOf(main: string): string {
  return join(main, '../../../..')
}

async function measureCost(name: string, main: string, log: ProgressLogger): Promise<VolunteerCost> {
  await using cleanup = new AsyncDisposableStack()
  const mesh = cleanup.adopt(new AgentMeshFixture(), (one) => one.stop())
  const [, volunteer = 0] = (await startAskee(mesh, 'python3', main, BANDWIDTH_MBPS)).daemons
  const sandbox = cleanup.adopt(watchSandbox(volunteer), (one) => one.stop())
  writeFileSync(join(mesh.directory, 'client.py'), CLIENT)
  const env = { ...process.env, ASKEE_COMMAND: main, PYTHONPATH: join(rootOf(main), 'packages/python/src') }
  const client = spawn('python3', ['-B', 'client.py'], {
    cwd: mesh.directory,
    env,
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  const closed = once(client, 'close')
  cleanup.defer(async () => {
    client.stdin.end()
    await closed
  })
  const answers = createInterface({ input: client.stdout })[Symbol.asyncIterator]()
  const runJob = async (label: string): Promise<void> => {
    client.stdin.write(`${label}\n`)
    assert.equal((await answers.next()).value, 'True')
  }

  await runJob('cold')
  const [ss, ...options] = SOCKET_STATISTICS_COMMAND
  const downloadMb = parseReceivedBytes(execFileSync(ss, options, { encoding: 'utf8' }), volunteer) / 1e6
  using all = new CpuTimeMeter([volunteer])
  using sandboxes = new CpuTimeMeter(listChildren(volunteer))
  await runJob('warm')
  const [taskMs, sandboxMs] = [all.read() / TASKS, sandboxes.read() / TASKS]
  const [task, inSandbox, download, peak] = [taskMs, sandboxMs, downloadMb, sandbox.peak()].map((one) =>
    formatFigure(one),
  )
  log(
    `M-31: ${name}: ${task} ms for a task (${inSandbox} in the sandbox, which peaks at ${peak} MB), ${download} MB downloaded`,
  )
  return { taskMs, sandboxMs, downloadMb }
}
