/** Plays a scenario in a folder, as its researcher would, with only the public API and the command. */
import { spawn } from 'node:child_process'
import {
  existsSync,
  globSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import { type FinishedCommand, waitForCommandExit } from '../../../fixtures/askee.ts'
import {
  judgeJobs,
  judgeRun,
  judgeUnseeded,
  type Observation,
  type Outcome,
  type Violation,
} from './oracle.ts'
import {
  listChanges,
  listSent,
  renderReturnedClasses,
  renderScript,
  renderSession,
  SITE_PACKAGES,
} from './program.ts'
import type { Run, Scenario } from './scenario.ts'
import { VARIABLE } from './surroundings.ts'

export interface Installation {
  readonly python: string
  /** The folder from which Python imports `askee`. */
  readonly pythonPackage: string
  readonly command: string
  /** The data directory of the researcher's agent. */
  readonly data: string
  readonly env: NodeJS.ProcessEnv
}

export class Researcher {
  readonly #scenario: Scenario
  readonly #installation: Installation
  readonly #root: string
  #project: string
  #environment: NodeJS.ProcessEnv = {}
  /** Each script and command so far, with what the user saw. */
  readonly transcript: string[] = []

  constructor(scenario: Scenario, installation: Installation, directory: string) {
    this.#scenario = scenario
    this.#installation = installation
    this.#root = join(directory, `seed-${scenario.seed}`)
    this.#project = join(this.#root, 'project')
  }

  /** Makes all runs, and returns the rules that Askee has broken. */
  async play(): Promise<Violation[]> {
    const scenario = this.#scenario
    const observations: Observation[] = []
    mkdirSync(this.#project, { recursive: true })
    for (const [at, run] of scenario.runs.entries()) {
      if (!run.isNewProcess) continue
      this.#edit(run, scenario.runs[at - 1])
      const seen = scenario.form === 'script' ? [await this.#runScript(run, at)] : await this.#runSession(at)
      this.transcript.push(...seen.map((observation) => JSON.stringify(observation)))
      observations.push(...seen)
    }
    const violations = scenario.runs.flatMap((run, at) =>
      judgeRun(scenario, run, observations[at] as Observation).map(({ rule, detail }) => ({
        rule,
        detail: `run ${at}: ${detail}`,
      })),
    )
    return [
      ...violations,
      ...judgeUnseeded(scenario, observations),
      ...judgeJobs(scenario, observations, await this.#readJobs(observations)),
    ]
  }

  #edit(run: Run, previous: Run | undefined): void {
    const project = join(this.#root, run.projectName)
    renameSync(this.#project, project)
    this.#project = project
    this.#environment = { TZ: run.zone, [VARIABLE]: run.variable }
    const changes = listChanges(this.#scenario, run, previous)
    this.transcript.push(
      `# ${run.edits.join(', ') || 'create the project'}`,
      JSON.stringify(this.#environment),
    )
    for (const [path, content] of Object.entries(changes)) this.#write(path, content)
  }

  #write(path: string, content: string | null): void {
    const file = join(this.#project, path)
    this.transcript.push(`${path}: ${content?.includes('\n') ? '\n' : ''}${content ?? 'deleted'}`)
    mkdirSync(dirname(file), { recursive: true })
    if (content === null) rmSync(file)
    else writeFileSync(file, content)
  }

  /** Makes the run at `first`, and those that follow it in the same process. */
  async #runSession(first: number): Promise<Observation[]> {
    const { runs } = this.#scenario
    const next = runs.findIndex(({ isNewProcess }, at) => at > first && isNewProcess)
    const session = runs.slice(first, next < 0 ? undefined : next)
    this.#write('main.py', renderSession(this.#scenario, session, this.#installation.data))
    const lines = (await this.#runPython('main.py')).trim().split('\n')
    return lines.map((line): Observation => JSON.parse(line))
  }

  async #runScript(run: Run, at: number): Promise<Observation> {
    const { command, data } = this.#installation
    const { name, f, time, isCompared, isResumed } = run.options
    const output = join(this.#root, isResumed ? 'results' : `results-${at}`)
    const sent = listSent(run)
    const args = [
      ...['run', 'main.py', '--sweep', `n=${run.items}`, '--output-dir', output, '--data', data],
      ...Object.entries({ name, f, time }).flatMap(([key, value]) =>
        value === undefined ? [] : [`--${key}`, String(value)],
      ),
      ...(isCompared ? [] : ['--no-compare']),
      ...(run.isVariableSent && run.variable !== undefined ? ['--env', `${VARIABLE}=${run.variable}`] : []),
      ...(sent.length > 0 ? ['--files', ...sent] : []),
      ...['--', '{n}'],
    ]
    this.#write('main.py', renderScript(this.#scenario, run))
    const startedAt = Date.now() / 1000
    const { stdout, stderr } = await this.#start(process.execPath, [command, ...args])
    const endedAt = Date.now() / 1000
    this.transcript.push(`askee ${args.join(' ')}`)
    const lines = `${stderr}\n${stdout}`.split(/\n(?!\s)/).filter(Boolean)
    const native: Outcome[] = JSON.parse(await this.#runPython(RECORDER, 'script', JSON.stringify(run.items)))
    const refusal = /^askee: job\/result-differs.*/ms.exec(stderr)?.[0]
    return {
      ...(refusal && { refusal }),
      startedAt,
      endedAt,
      native,
      delivered: run.items.flatMap((item) => readResult(join(output, `n=${item}`)) ?? []),
      warnings: lines.filter((line) => /^warning/i.test(line)),
      notices: lines.filter((line) => !/^warning/i.test(line)),
    }
  }

  /** Reads each job by its id in a new process, with the classes of the last run that had the id. */
  async #readJobs(observations: readonly Observation[]): Promise<Map<string, Outcome[]>> {
    const { runs } = this.#scenario
    const lastRuns = new Map(
      observations.flatMap(({ id }, at) => (id ? [[id, runs[at] as Run] as const] : [])),
    )
    if (lastRuns.size === 0) return new Map()
    const { data } = this.#installation
    const jobs = [...lastRuns].map(([id, run]) => [id, renderReturnedClasses(this.#scenario, run), data])
    const stored: Outcome[][] = JSON.parse(await this.#runPython(RECORDER, 'jobs', JSON.stringify(jobs)))
    return new Map([...lastRuns.keys()].map((id, at) => [id, stored[at] ?? []]))
  }

  async #runPython(...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await this.#start(this.#installation.python, args)
    if (code !== 0) throw new Error([...this.transcript, stdout, stderr].join('\n'))
    return stdout
  }

  #start(program: string, args: readonly string[]): Promise<FinishedCommand> {
    const { env, command, pythonPackage } = this.#installation
    const path = [pythonPackage, import.meta.dirname, join(this.#project, SITE_PACKAGES)].join(delimiter)
    const options = {
      cwd: this.#project,
      env: { ...env, ...this.#environment, ASKEE_COMMAND: command, PYTHONPATH: path },
    }
    return waitForCommandExit(spawn(program, args, options))
  }
}

const RECORDER = join(import.meta.dirname, 'recorder.py')

/** Reads what `askee run` has saved for a task, given the path of its files without their suffixes. */
function readResult(stem: string): Outcome | undefined {
  const read = (path: string) => readFileSync(path, 'utf8')
  if (existsSync(`${stem}.failed`)) return { error: existsSync(`${stem}.err`) ? read(`${stem}.err`) : '' }
  if (!existsSync(`${stem}.out`)) return undefined
  const folder = `${stem}.files`
  const names = globSync('**', { cwd: folder }).filter((name) => statSync(join(folder, name)).isFile())
  const files = Object.fromEntries(names.map((name) => [name, read(join(folder, name))]))
  return { parts: JSON.parse(read(`${stem}.out`)), files }
}
