import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { errorCode, errorText, systemTimers } from '@askee/core'
import { attemptUnderWarden, type Executor } from '@askee/sandbox'
import { checkSandbox } from '../../../self-test/sandbox.ts'
import { ENDLESS_LOOP, submitTask, WILD_WRITE } from '../tasks.ts'
import { check, type Participants, type Testbed } from '../testbed.ts'

/** How the system refuses. A crash or any other error proves nothing. */
const REFUSAL = /^(ENOENT|EACCES|EPERM|ENETUNREACH)$|filter forbids/
const NO_LAUNCHER =
  'tasks run without one here. To get one, install Rust (https://rustup.rs) and run npm run build:native in the checkout. askee doctor has details'
const MISBEHAVING_TASKS = [
  { what: 'an endless loop', module: ENDLESS_LOOP, trap: 'out-of-fuel' },
  { what: 'a wild write', module: WILD_WRITE, trap: 'memory-out-of-bounds' },
] as const

/** @param executor an executor like the agents' own */
export async function showSandbox(
  bed: Testbed,
  { project, victim }: Participants,
  executor: Executor,
  folder: string,
): Promise<string> {
  const stopped = await Promise.all(
    MISBEHAVING_TASKS.map(async ({ what, module, trap }) => {
      const campaign = await submitTask(project, module)
      const { result, reason } = await bed.waitFor(`the sandbox to stop ${what}`, async () => {
        const { state, tasks } = await project.client.campaign(campaign)
        return state !== 'running' && tasks[0]
      })
      check(
        result?.trap === trap,
        `expected ${what} to end with ${trap}, received ${result?.trap ?? reason ?? 'a result'}`,
      )
      return what
    }),
  )
  const { name, report } = (await victim.client.status()).executor
  const layers = report.filter(({ state }) => state === 'enforced').length
  check(layers > 0, 'the sandbox enforces no layer')
  bed.awaited = 'the launcher to refuse a file and a socket'
  let probed: string | undefined
  let obstacle = name === 'portable' ? NO_LAUNCHER : 'this check needs Linux'
  try {
    if (name !== 'portable' && process.platform === 'linux') probed = await probeLauncher(folder)
  } catch (error) {
    if (!errorCode(error)?.startsWith('sandbox/')) throw error
    obstacle = errorText(error)
  }
  bed.facts = { wall: probed === undefined ? 'engine' : 'launcher', executor: name }
  if (probed === undefined) bed.unchecked = `the launcher: ${obstacle}`
  return [
    `stopped ${stopped.join(' and ')}`,
    probed ?? (await checkSandbox(executor, folder)),
    `launcher: ${name === 'portable' ? 'none' : 'askee-warden'} on ${process.platform}; askee doctor --layers lists ${layers} layers`,
  ].join('\n')
}

/** Lets plain code, which no engine restrains, open a file and a socket that this function provides. */
async function probeLauncher(folder: string): Promise<string> {
  const file = join(folder, 'private.txt')
  await writeFile(file, 'not for tasks')
  let connections = 0
  const server = createServer((socket) => {
    connections++
    socket.destroy()
  }).listen(0, '127.0.0.1')
  try {
    await once(server, 'listening')
    const { port } = server.address() as AddressInfo
    const attempts = [
      `require('node:fs').readFileSync(${JSON.stringify(file)})`,
      `await require('node:events').once(require('node:net').connect(${port}, '127.0.0.1').resume(), 'end')`,
    ]
    // The control: both succeed without the launcher.
    await promisify(execFile)(process.execPath, [
      '--disable-sigusr1',
      '-e',
      `(async () => { ${attempts.join(';')} })()`,
    ])
    const [read, connect] = await Promise.all(
      attempts.map((code) => attemptUnderWarden(systemTimers, code, folder)),
    )
    check(
      REFUSAL.test(read ?? ''),
      `expected the launcher to refuse a file, received ${read ?? 'its content'}`,
    )
    check(
      REFUSAL.test(connect ?? '') && connections === 1,
      `expected the launcher to refuse a socket, received ${connect ?? 'a connection'}`,
    )
    return `the launcher refused a file (${read}) and a socket (${connect})`
  } finally {
    server.close()
  }
}
