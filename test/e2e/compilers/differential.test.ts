/** Runs seeded operations in a native build and in tasks. docs/internals/testing.md explains it. */
import { execFile, execFileSync, spawnSync } from 'node:child_process'
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { chooseCaseCount } from '@askee/core/testing'
import { toolchainCachePath } from '@askee/toolchain/cache'
import { afterAll, beforeAll, describe, it, vi } from 'vitest'
import { ASKEE_BIN_PATH } from '../../fixtures/askee.ts'
import { parseSeeds } from '../python/differential/draw.ts'
import { ACCEPTED_EXIT_CODE, drawScenario, type Scenario } from './differential/scenario.ts'

/** The last six have found faults. */
const CI_SEEDS = '1,7,34,40,67,88,167'
const SEEDS = parseSeeds(process.env.ASKEE_SEEDS ?? chooseCaseCount(CI_SEEDS, '1-200'))
const INTERPRETER = join(import.meta.dirname, 'differential/interpreter.cpp')
/** Matches the values that differ between runs. */
const VARYING = /^(entropy|clock-seed|timer-seed|pid-seed|now) (.*)$/gm

vi.setConfig({ maxConcurrency: 2 })

const root = mkdtempSync(join(tmpdir(), 'askee-differential-'))
afterAll(() => rmSync(root, { recursive: true }))

/** Writes the researcher's files into `work` and `home` below a new folder. */
function createComputer({ files, zone }: Scenario) {
  const folder = mkdtempSync(join(root, 'computer-'))
  const [cwd, home] = [join(folder, 'work'), join(folder, 'home')]
  for (const one of [cwd, home]) mkdirSync(one)
  for (const { path, modified } of files) {
    const local = path.startsWith('~') ? join(home, path.slice(1)) : join(cwd, path)
    mkdirSync(dirname(local), { recursive: true })
    writeFileSync(local, `old text of ${path}`)
    utimesSync(local, modified, modified)
  }
  const variables = { HOME: home, TZ: zone, SENT: '1', UNSENT: '2', LANG: 'C.UTF-8', TMPDIR: tmpdir() }
  return { folder, cwd, env: { ...process.env, ASKEE_CACHE: toolchainCachePath(), ...variables } }
}

/** Returns the text of each file below a folder, by its path in a task. */
function readFiles(cwd: string): Record<string, string> {
  const paths = existsSync(cwd) ? readdirSync(cwd, { recursive: true, encoding: 'utf8' }) : []
  return Object.fromEntries(
    paths
      .filter((path) => statSync(join(cwd, path)).isFile())
      .map((path) => [path.replace(/^work\//, ''), readFileSync(join(cwd, path), 'utf8')]),
  )
}

function runNatively(scenario: Scenario, input: string) {
  const { folder, cwd, env } = createComputer(scenario)
  const before = readFiles(folder)
  const { stdout, status } = spawnSync(join(root, 'native'), { cwd, env, input, encoding: 'utf8' })
  const files = readFiles(folder)
  return { stdout, status, files, changed: Object.keys(files).filter((path) => files[path] !== before[path]) }
}

/** Returns the command's messages, and the folder of its results. */
function runTasks(scenario: Scenario): Promise<{ stderr: string; out: string }> {
  const { folder, cwd, env } = createComputer(scenario)
  const [inputs, out] = [join(folder, 'inputs'), join(folder, 'out')]
  mkdirSync(inputs)
  for (const [index, { operations }] of scenario.tasks.entries())
    writeFileSync(join(inputs, `task${index}`), operations.join('\n'))
  const args = [
    ...[ASKEE_BIN_PATH, 'run', join(root, 'task.wasm'), '--local', '--all', '--input-dir', inputs],
    ...['--output-dir', out, '--ok-exit', `${ACCEPTED_EXIT_CODE}`, '--env', 'SENT=1'],
    ...scenario.sent.flatMap((path) => ['--files', path]),
    ...(scenario.isZoneAnOption ? ['--env', `TZ=${scenario.zone}`] : []),
  ]
  if (scenario.isZoneAnOption) env.TZ = 'America/Denver'
  return new Promise((resolve) => {
    execFile(process.execPath, args, { cwd, env }, (_, __, stderr) => resolve({ stderr, out }))
  })
}

/** The comparison is with glibc and its zone files. */
const hasGcc = process.platform === 'linux' && spawnSync('g++', ['--version']).status === 0

describe.runIf(hasGcc && existsSync('/usr/share/zoneinfo/Asia'))('generated operations', () => {
  beforeAll(() => {
    const flags = ['-std=gnu++23', '-O1', '-w', INTERPRETER, '-o']
    execFileSync('g++', [...flags, 'native'], { cwd: root })
    execFileSync(process.execPath, [ASKEE_BIN_PATH, 'c++', ...flags, 'task.wasm'], { cwd: root })
  }, 900_000)

  it.concurrent.for(SEEDS)(
    'WSM-12 seed %i gives the native results, or fails and names the true cause',
    async (seed, { expect }) => {
      const scenario = drawScenario(seed)
      const start = Date.now() / 1000
      const { stderr, out } = await runTasks(scenario)
      const end = Date.now() / 1000
      expect(stderr).not.toContain('warning')
      const results = readFiles(out)
      const rows = results['results.csv']?.split('\n') ?? []
      const drawn: string[] = []
      for (const [index, { operations, causes }] of scenario.tasks.entries()) {
        const name = `task${index}`
        const row = rows.find((one) => one.includes(`${name},`)) ?? stderr
        const context = `${name} in ${scenario.zone}, with ${scenario.sent}: ${operations.join('; ')}\n${row}`
        const stdout = results[`${name}.out`]
        const files = readFiles(join(out, `${name}.files`))
        if (stdout === undefined) {
          const message = `${row.slice(row.indexOf(',failed,'))} ${results[`${name}.err`]}`
          const isNamed = causes.some((cause) => message.includes(cause))
          expect.soft({ isNamed, files }, context).toEqual({ isNamed: true, files: {} })
          continue
        }
        const native = runNatively(scenario, operations.join('\n'))
        const paths = [...native.changed, ...Object.keys(files)]
        expect.soft({ stdout: stdout.replace(VARYING, '$1'), files }, context).toEqual({
          stdout: native.stdout.replace(VARYING, '$1'),
          files: Object.fromEntries(paths.map((path) => [path, native.files[path]])),
        })
        expect.soft(row, context).toContain(`,ok,${native.status},`)
        for (const [line, operation, value] of stdout.matchAll(VARYING)) {
          // Each task starts a second after the last.
          const margin = scenario.tasks.length + (end - start) / 2 + 1
          if (operation === 'now')
            expect.soft(Math.abs(Number(value) - (start + end) / 2)).toBeLessThan(margin)
          else drawn.push(line)
        }
      }
      expect([...new Set(drawn)]).toEqual(drawn)
    },
  )
})
