/**
 * `npm run test:platform -- programs [--scale 0.25] [--survey | --packages | --configure] [NAME...]`: builds third-party programs with `askee cc`, runs each with `askee run`
 * on a mesh of a requester and three volunteers, and compares the accepted output with the native one. The check of
 * `--compare-with` must come to the same conclusion. By default, and for the name of a library, it runs the libraries' own tests too.
 */
import { spawn, spawnSync } from 'node:child_process'
import { cpSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { raiseSandboxPriority } from '../../../packages/sandbox/test/support/sandbox-priority.ts'
import { ASKEE_BIN_PATH, waitForCommandExit } from '../../fixtures/askee.ts'
import {
  AgentMeshFixture,
  grantTestConsent,
  TEST_CONSENT_PURPOSE,
  waitForCondition,
} from '../../fixtures/mesh.ts'
import { type BuiltProgram, buildProgram, findMissingBuildTools } from './build.ts'
import { type ProgramJob, selectPrograms, WELL_KNOWN_PROGRAMS } from './catalog.ts'
import { measureConfigure } from './configure.ts'
import { FORTRAN_SUITES, testFortran } from './fortran.ts'
import { LIBRARY_NAMES, testLibrary } from './libraries.ts'
import { PACKAGE_PROGRAMS } from './packages.ts'
import { assertSameResult, writeJobFiles } from './run.ts'
import { SURVEY_PROGRAMS } from './survey.ts'

const VOLUNTEERS = 3

const { values, positionals } = parseArgs({
  options: {
    scale: { type: 'string', default: '0.25' },
    survey: { type: 'boolean' },
    packages: { type: 'boolean' },
    configure: { type: 'boolean' },
  },
  allowPositionals: true,
})
const missing = findMissingBuildTools()
if (missing.length > 0) throw new Error(`missing ${missing.join(', ')}`)

function fail(name: string, error: unknown): void {
  console.log(`${name}: FAILED: ${(error as Error).message.slice(-2000)}`)
  process.exitCode = 1
}

if (values.configure) await measureConfigure(console.log)

const isDefault = positionals.length === 0 && !values.survey && !values.packages && !values.configure
for (const name of LIBRARY_NAMES.filter((one) => isDefault || positionals.includes(one))) {
  const hasPassed = await testLibrary(name, console.log).catch((error) => fail(name, error))
  if (!hasPassed) process.exitCode = 1
}

for (const name of FORTRAN_SUITES.filter((one) => isDefault || positionals.includes(one)))
  await testFortran(name).catch((error) => fail(name, error))

const names = positionals.filter((name) => ![...LIBRARY_NAMES, ...FORTRAN_SUITES].includes(name))
const selected = [
  ...(isDefault ? WELL_KNOWN_PROGRAMS : []),
  ...(values.survey ? SURVEY_PROGRAMS : []),
  ...(values.packages ? PACKAGE_PROGRAMS : []),
  ...(names.length > 0
    ? selectPrograms(names, [...WELL_KNOWN_PROGRAMS, ...SURVEY_PROGRAMS, ...PACKAGE_PROGRAMS])
    : []),
]
if (selected.length === 0) process.exit()
const programs: (readonly [built: BuiltProgram, differs: boolean])[] = []
for (const program of selected) {
  await buildProgram(program, console.log).then(
    (built) => programs.push([built, program.differsFromNative ?? false]),
    (error) => fail(program.name, error),
  )
}

let matches = 0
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
  for (const [program, differs] of programs)
    await compare(program, differs).catch((error) => fail(program.name, error))
  console.log(
    `Of ${selected.length} programs, ${programs.length} build, and ${matches} give their native output.`,
  )
} finally {
  restorePriority()
  await mesh.stop()
}

async function compare(program: BuiltProgram, differs: boolean): Promise<void> {
  const job = program.job(Number(values.scale))
  const [native, task] = ['native', 'task'].map((kind) => join(mesh.directory, program.name, kind)) as [
    string,
    string,
  ]
  for (const folder of [native, task]) writeJobFiles(job, folder)
  if (job.setup !== undefined) {
    const setup = { args: job.setup, files: job.files }
    runNative(program, setup, native)
    const { result, messages } = await runOnMesh(program, setup, task)
    // The check may be inconclusive here, because an index is binary. The run that reads it is compared.
    const difference = /differs from the native run(?: \((.*)\))?/.exec(messages)
    if ((difference?.[1] ?? difference?.[0]) !== job.setupDifference) throw new Error(messages)
    cpSync(`${result}.files`, task, { recursive: true })
  }
  const expected = runNative(program, job, native)
  const { result, messages } = await runOnMesh(program, job, task)
  if (differs) {
    const warning = /warning: .*differs from the native run.*/s.exec(messages)
    if (warning === null)
      throw new Error(`expected --compare-with to report a difference, received: ${messages}`)
    console.log(`${program.name}: its known difference is reported: ${warning[0].trim()}`)
    return
  }
  const path = job.resultFile === undefined ? `${result}.out` : join(`${result}.files`, job.resultFile)
  assertSameResult(job, expected, readFileSync(path, 'latin1'), 'the accepted output')
  matches++
  expectNoDifference(messages)
  console.log(`${program.name}: native output on the mesh, ${expected.length} bytes`)
}

function expectNoDifference(messages: string): void {
  if (!messages.includes('compared with a native run: no difference'))
    throw new Error(`expected --compare-with to find no difference, received: ${messages}`)
}

function runNative({ native }: BuiltProgram, job: ProgramJob, cwd: string): string {
  const input = job.stdin && job.files[job.stdin]
  const { status, stdout, stderr } = spawnSync(native, job.args, {
    cwd,
    input,
    encoding: 'latin1',
    maxBuffer: 1 << 28,
  })
  if (status !== (job.exitCode ?? 0)) throw new Error(`the native program ended with ${status}: ${stderr}`)
  return job.resultFile === undefined ? stdout : readFileSync(join(cwd, job.resultFile), 'latin1')
}

/** Runs one task with the files of `cwd`. Returns the path of its results without the extension, and the command's messages. */
async function runOnMesh(
  { wasm, native }: BuiltProgram,
  { args, stdin, exitCode = 0 }: ProgramJob,
  cwd: string,
): Promise<{ result: string; messages: string }> {
  const shared = readdirSync(cwd).filter((name) => name !== stdin)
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
    ...['--compare-with', native, '--compare-time', '5m', '--compare', 'warn'],
    ...(stdin === undefined ? [] : ['--each', stdin]),
    ...(shared.length === 0 ? [] : ['--files', ...shared]),
    ...['--', ...args],
  ]
  const { code, stdout, stderr } = await waitForCommandExit(
    spawn(process.execPath, [ASKEE_BIN_PATH, ...command], { cwd, stdio: ['ignore', 'pipe', 'pipe'] }),
  )
  if (code !== 0) throw new Error(`askee run ended with ${code}: ${stdout}${stderr}`)
  return { result: join(results, stdin ?? 'output'), messages: stdout + stderr }
}
