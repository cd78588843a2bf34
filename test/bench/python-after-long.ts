/**
 * Prints the CPU time of short Python tasks before and after a long one, on a volunteer of this version and one of 0.5.0:
 * `node test/bench/python-after-long.ts`. Both compute the same tasks at the same time, and their results must agree.
 *
 * A long task leaves 0.5.0 with the converted module, exactly as five minutes of short tasks do, and costs less.
 */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { setPriority } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { raiseNestedSandboxPriority } from '../../packages/sandbox/test/support/sandbox-priority.ts'
import { ASKEE_BIN_PATH } from '../fixtures/askee.ts'
import { AgentMeshFixture, grantTestConsent, TEST_CONSENT_PURPOSE } from '../fixtures/mesh.ts'
import { buildReleasedVersion, RECENT_RELEASES, shareNativeSandbox } from '../fixtures/released.ts'
import { CpuTimeMeter, listChildren } from './cpu-time.ts'

const TASKS = 3
const SHORT_STEPS = 6e6
const ENDLESS_STEPS = 1e12
/** Runs a job for each line of its input, which has the steps of each task. */
const CLIENT = `import askee, sys
def loop(steps):
    x = 0.5
    for i in range(steps):
        x = abs(3.9 * x * (1 - x)) + i % 2 * 1e-9
    return x
for line in sys.stdin:
    try:
        options = dict(data="requester", compare="off", referee=False, snapshot=False, progress=False, resume=False)
        print(len(askee.map(loop, list(map(int, line.split())), batch_size=1, **options).values()), flush=True)
    except askee.AskeeError as error:
        print(error.code, flush=True)
`

await using cleanup = new AsyncDisposableStack()
cleanup.defer(raiseNestedSandboxPriority())
const released = buildReleasedVersion(RECENT_RELEASES['0.5.0'])
shareNativeSandbox(released)
const mesh = cleanup.adopt(new AgentMeshFixture(), (one) => one.stop())
const requester = await mesh.start('requester')
await requester.client.createInvitation({ purpose: TEST_CONSENT_PURPOSE, kinds: ['scientific-compute'] })
const volunteers: number[] = []
for (const [name, main] of Object.entries({ current: ASKEE_BIN_PATH, released: released.main })) {
  const volunteer = await mesh.start(name, requester.addresses, ['--unattended'], main)
  await grantTestConsent(volunteer, requester, { ramMbMax: 2048 })
  volunteers.push(volunteer.pid)
}

writeFileSync(join(mesh.directory, 'client.py'), CLIENT)
const PYTHONPATH = join(import.meta.dirname, '../../packages/python/src')
const python = spawn('python3', ['-B', 'client.py'], {
  cwd: mesh.directory,
  env: { ...process.env, ASKEE_COMMAND: ASKEE_BIN_PATH, PYTHONPATH },
  stdio: ['pipe', 'pipe', 'inherit'],
})
const closed = once(python, 'close')
cleanup.defer(async () => {
  python.kill()
  await closed
})
const answers = createInterface({ input: python.stdout })[Symbol.asyncIterator]()
let taskCount = 0

async function runShortTasks(count: number): Promise<void> {
  python.stdin.write(`${Array.from({ length: count }, () => SHORT_STEPS + taskCount++).join(' ')}\n`)
  assert.equal((await answers.next()).value, String(count))
}

async function measureShortTasks(when: string): Promise<void> {
  await runShortTasks(1)
  const meters = volunteers.map((pid) => cleanup.use(new CpuTimeMeter(listChildren(pid))))
  await runShortTasks(TASKS)
  const [now = 0, before = 0] = meters.map((meter) => meter.read() / TASKS / 1000)
  console.log(
    `${when}: ${now.toFixed(2)} s, with 0.5.0 ${before.toFixed(2)} s (${(now / before).toFixed(2)} ×)`,
  )
}

/** The process that converts the module has the lowest priority, and would starve on a busy machine. */
function tryRaisePriority(pid: number): void {
  try {
    setPriority(pid, 0)
  } catch {
    // It has ended, or this user may not.
  }
}

/** Runs a task until both volunteers have restarted it with checkpoints, which they report as lost progress. */
async function runLongTask(): Promise<void> {
  python.stdin.write(`${ENDLESS_STEPS}\n`)
  for (;;) {
    await sleep(1000)
    volunteers.flatMap(listChildren).forEach(tryRaisePriority)
    const { id } = (await requester.client.campaigns()).find(({ state }) => state === 'running') ?? {}
    if (id === undefined || ((await requester.client.overview(id)).lost?.replicas ?? 0) < 2) continue
    await requester.client.cancelCampaign(id, 'it has been restarted')
    return void (await answers.next())
  }
}

await measureShortTasks('a short task on a new volunteer')
await runLongTask()
await measureShortTasks('a short task after a long one')
