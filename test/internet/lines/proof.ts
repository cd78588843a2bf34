/**
 * `npx node test/internet/lines/proof.ts [--parallel N] [FILTER…]`: moves 20 MB each way over every line and path, across outages
 * and restarts, measures the household's download, and revokes a consent during an upload.
 * A filter is a part of a case's name, such as `outage/dsl` or `webrtc`.
 */
import assert from 'node:assert/strict'
import { parseArgs } from 'node:util'
import { errorText } from '@askee/core'
import { raiseNestedSandboxPriority } from '../../../packages/sandbox/test/support/sandbox-priority.ts'
import { waitForCondition } from '../../e2e/mesh.ts'
import { buildReleasedVersion } from '../../e2e/released.ts'
import { checkInterruptedJob, formatRatios } from './interrupted-job.ts'
import { Line, PROFILES } from './line.ts'
import { MAX_BYTES_RATIO, MB, PATHS, type Path, type Project, type Role, withProject } from './project.ts'
import { checkRealJobs } from './real-jobs.ts'
import { checkYielding } from './yielding.ts'

const SIZE = 20 * MB
/** Long enough for connections to be closed as dead. */
const OUTAGE_SECONDS = 45
const MAX_REVOCATION_MS = 5000

interface Case {
  readonly name: string
  /** Resolves to the figures, or rejects. */
  run(): Promise<string>
}
type Profile = keyof typeof PROFILES
type Check = (project: Project, path: Path) => Promise<string>

function onEachPath(what: string, profile: Profile, check: Check): Case[] {
  return PATHS.map((path) => ({
    name: `${what}/${profile}/${path}`,
    run: () => withProject({ line: PROFILES[profile], path }, (project) => check(project, path)),
  }))
}

function interruptedBy(interrupt: (project: Project) => Promise<void>): Check {
  return async (project, path) => {
    const bytes = await checkInterruptedJob(project, SIZE, () => interrupt(project))
    const figures = formatRatios(bytes, SIZE)
    assert.equal(bytes.udp > SIZE, path === 'webrtc', `most data took another path: ${figures}`)
    return figures
  }
}

async function checkRevocation({ submit, researcher, volunteer, marks }: Project): Promise<string> {
  const hasEnded = async (): Promise<boolean> =>
    (await researcher().client.volunteers({})).volunteers[0]?.state === 'consent-ended'
  await (await submit({ up: SIZE })).moved('up', 2 * MB)
  assert(!(await hasEnded()))
  const start = performance.now()
  const [elapsed] = await Promise.all([
    waitForCondition('the revocation', hasEnded).then(() => Math.round(performance.now() - start)),
    volunteer().client.revokeAll('a test'),
  ])
  const figures = `the revocation arrived after ${elapsed} ms`
  assert(elapsed <= MAX_REVOCATION_MS, figures)
  assert.deepEqual(await marks(), [])
  return figures
}

/** Moves 6 MB each way over DSL, with one side on 0.4.0. Two agents of 0.4.0 never deliver that result. */
async function checkReleased(role: Role): Promise<string> {
  const { main, remove } = buildReleasedVersion('3255629b')
  const size = 6 * MB
  return withProject(
    { line: PROFILES.dsl, path: 'relay', commands: { [role]: main } },
    async ({ submit, marks }) => {
      const job = await submit({ down: size, up: size })
      await job.finished()
      const figures = formatRatios(job.bytes(), size)
      assert(Math.max(job.bytes().up, job.bytes().down) <= MAX_BYTES_RATIO * size, figures)
      assert.deepEqual(await marks(), [])
      return figures
    },
  ).finally(remove)
}

const CASES: readonly Case[] = [
  { name: 'real-jobs', run: checkRealJobs },
  ...(['volunteer', 'researcher'] as const).map((role) => ({
    name: `released/${role}`,
    run: () => checkReleased(role),
  })),
  ...(Object.keys(PROFILES) as Profile[]).flatMap((profile) =>
    onEachPath(
      'outage',
      profile,
      interruptedBy(({ line }) => line.outage(OUTAGE_SECONDS)),
    ),
  ),
  ...(['volunteer', 'researcher'] as const).flatMap((role) =>
    (['stop', 'kill'] as const).flatMap((how) =>
      onEachPath(
        `${how}-${role}`,
        'cable',
        interruptedBy(({ restart }) => restart(role, how)),
      ),
    ),
  ),
  ...PATHS.flatMap((path) =>
    Object.entries(PROFILES).map(([profile, line]) => ({
      name: `household/${profile}/${path}`,
      run: () => checkYielding(line, path),
    })),
  ),
  ...onEachPath('revocation', 'dsl', checkRevocation),
]

const { values, positionals: filters } = parseArgs({
  options: { parallel: { type: 'string', default: '5' } },
  allowPositionals: true,
})
const queue = CASES.filter(({ name }) => filters.length === 0 || filters.some((part) => name.includes(part)))
const skipReason = Line.skipReason()
assert(skipReason === undefined, skipReason)
assert(queue.length > 0, `expected a part of one of: ${CASES.map(({ name }) => name).join(', ')}`)
assert(Number(values.parallel) >= 1, `expected a positive number for --parallel, received ${values.parallel}`)

async function runQueue(): Promise<void> {
  for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
    const start = performance.now()
    const [verdict, text] = await next.run().then(
      (figures) => ['ok', figures],
      (error: unknown) => ['FAILED', errorText(error)],
    )
    if (verdict !== 'ok') process.exitCode = 1
    process.stdout.write(
      `${verdict} ${next.name} (${Math.round((performance.now() - start) / 1000)} s): ${text}\n`,
    )
  }
}

await Promise.all(Array.from({ length: Number(values.parallel) }, runQueue)).finally(
  raiseNestedSandboxPriority(),
)
