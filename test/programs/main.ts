/**
 * `npm run test:programs -- [--scale 0.25] [NAME...]`: builds third-party programs with `askee cc`, runs each with `askee run`
 * on a mesh of a requester and three volunteers, and compares the accepted output with the native one.
 */
import { spawn, spawnSync } from 'node:child_process'
import { cpSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { raiseSandboxPriority } from '../../packages/sandbox/test/support/sandbox-priority.ts'
import { ASKEE_BIN_PATH, waitForCommandExit } from '../e2e/askee.ts'
import { AgentMeshFixture, grantTestConsent, TEST_CONSENT_PURPOSE, waitForCondition } from '../e2e/mesh.ts'
import { type BuiltProgram, buildProgram, findMissingBuildTools } from './build.ts'
import { type ProgramJob, SUPPORTED_PROGRAMS, selectPrograms } from './catalog.ts'
import { writeJobFiles } from './run.ts'

const VOLUNTEERS = 3

const { values, positionals } = parseArgs({
  options: { scale: { type: 'string', default: '0.25' } },
  allowPositionals: true,
})
const missing = findMissingBuildTools()
if (missing.length > 0) throw new Error(`missing ${missing.join(', ')}`)

function fail(name: string, error: unknown): void {
  console.log(`${name}: FAILED: ${(error as Error).message.slice(-2000)}`)
  process.exitCode = 1
}

const programs: BuiltProgram[] = []
for (const program of positionals.length > 0 ? selectPrograms(positionals) : SUPPORTED_PROGRAMS) {
  await buildProgram(program, console.log).then(
    (built) => programs.push(built),
    (error) => fail(program.name, error),
  )
}

const mesh = new AgentMeshFixture()
// At idle priority, tasks would hardly advance on a busy machine.
const restorePriority = raiseSandboxPriority()
try {
  const requester = await mesh.host('requester')
  for (let index = 0; index < VOLUNTEERS; index++)
    await grantTestConsent(await mesh.host(`volunteer-${index}`, requester.addresses), requester)
  await waitForCondition(
    'the volunteers have connected',
    async () => (await requester.client.status()).peers.length === VOLUNTEERS,
  )
  for (const program of programs) await compare(program).catch((error) => fail(program.name, error))
} finally {
  restorePriority()
  await mesh.stop()
}

async function compare(program: BuiltProgram): Promise<void> {
  const job = program.job(Number(values.scale))
  const [native, task] = ['native', 'task'].map((kind) => join(mesh.directory, program.name, kind)) as [
    string,
    string,
  ]
  for (const folder of [native, task]) writeJobFiles(job, folder)
  if (job.setup !== undefined) {
    runNative(program, job.setup, native, 0)
    cpSync(`${await runOnMesh(program, job.setup, task, 0)}.files`, task, { recursive: true })
  }
  const expected = comparable(runNative(program, job.args, native, job.exitCode ?? 0), job)
  const received = comparable(
    readFileSync(`${await runOnMesh(program, job.args, task, job.exitCode ?? 0)}.out`, 'latin1'),
    job,
  )
  const line = expected.findIndex((text, index) => text !== received[index])
  if (line >= 0)
    throw new Error(
      `line ${line + 1}: expected ${expected[line]?.slice(0, 300)}, received ${received[line]?.slice(0, 300)}`,
    )
  if (received.length !== expected.length)
    throw new Error(`expected ${expected.length} lines, received ${received.length}`)
  console.log(`${program.name}: native output on the mesh, ${expected.join('\n').length} bytes`)
}

function comparable(output: string, { varyingLines }: ProgramJob): string[] {
  return output.split('\n').filter((line) => !varyingLines?.test(line))
}

function runNative({ native }: BuiltProgram, args: readonly string[], cwd: string, exitCode: number): string {
  const { status, stdout, stderr } = spawnSync(native, args, { cwd, encoding: 'latin1', maxBuffer: 1 << 28 })
  if (status !== exitCode) throw new Error(`the native program ended with ${status}: ${stderr}`)
  return stdout
}

/** Runs one task with the files of `cwd`. Returns the path of its results, without the extension. */
async function runOnMesh(
  { wasm }: BuiltProgram,
  args: readonly string[],
  cwd: string,
  exitCode: number,
): Promise<string> {
  const results = `${cwd}-${readdirSync(cwd).length}-results`
  const command = [
    ...[
      'run',
      wasm,
      '--data',
      join(mesh.directory, 'requester'),
      '--purpose',
      TEST_CONSENT_PURPOSE,
      '--output-dir',
      results,
    ],
    ...(exitCode === 0 ? [] : ['--ok-exit', String(exitCode)]),
    ...['--files', ...readdirSync(cwd), '--', ...args],
  ]
  const { code, stdout, stderr } = await waitForCommandExit(
    spawn(process.execPath, [ASKEE_BIN_PATH, ...command], { cwd, stdio: ['ignore', 'pipe', 'pipe'] }),
  )
  if (code !== 0) throw new Error(`askee run ended with ${code}: ${stdout}${stderr}`)
  return join(results, 'output')
}
