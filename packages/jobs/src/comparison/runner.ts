/** Turns a job's task into a native run. A Python script is contained wherever the system allows that. */
import { delimiter, resolve } from 'node:path'
import { formatCount } from '@askee/core/text'
import { MIB } from '@askee/core/units'
import type { JobDefinition } from '../planning/combinations.ts'
import type { PlannedJob } from '../planning/plan.ts'
import { createProgramError } from '../python/shipping.ts'
import { Containment } from './containment.ts'
import { type NativeCommand, type NativeOutput, runNatively } from './native-run.ts'

const MAX_COPIED_BYTES = 512 * MIB
/** Matches the errors of a Python that lacks a package or is too old for the script. */
const UNFIT_PYTHON = /^(?:ModuleNotFound|Import|Syntax)Error: .*|^Python was not found/m
/** Matches the errors that only the containment causes. A task may write to any path, because all of them are its own. */
const REFUSED =
  /^(?:bwrap|sandbox-exec): .*|^\w+Error: .*(?:Read-only file system|Operation not permitted).*/m
const PYTHON_ENV = {
  PYTHONDONTWRITEBYTECODE: '1',
  PYTHONUTF8: '1',
  MPLBACKEND: 'agg',
  LOKY_MAX_CPU_COUNT: '2',
}

export class NativeRunner {
  readonly #job: PlannedJob
  readonly #executable: string
  readonly #isPython: boolean
  #containment: Containment | undefined
  /** Why a script runs without containment. */
  #obstacle: string | undefined

  private constructor(job: PlannedJob, executable: string, isPython: boolean) {
    this.#job = job
    this.#executable = executable
    this.#isPython = isPython
  }

  /** @throws Error if a script cannot be contained, unless the user has named its interpreter */
  static async create(
    job: PlannedJob,
    executable: string,
    isPython: boolean,
    signal: AbortSignal,
  ): Promise<NativeRunner> {
    const runner = new NativeRunner(job, executable, isPython)
    try {
      if (isPython) runner.#containment = await contain(executable, job.context.root, signal)
    } catch (error) {
      signal.throwIfAborted()
      runner.#obstacle = (error as Error).message
      if (job.options.compareWith === undefined)
        throw new Error(
          `the script cannot be contained here (${runner.#obstacle}). If you trust it, add --compare-with python3`,
        )
    }
    return runner
  }

  /** Returns what the user may not expect about the runs. */
  announce(count: number): string | undefined {
    const start = `also running ${formatCount(count, 'task')} with ${this.#executable} to compare the results`
    if (this.#obstacle !== undefined)
      return `${start}, with your rights and no containment (${this.#obstacle})`
    if (this.#job.options.compareWith !== undefined) return undefined
    return `${start}, without the network and your other files (--no-compare skips this)`
  }

  /** @throws Error with the reason why the run has no output that can be compared */
  async run(task: JobDefinition, signal: AbortSignal, env: NativeCommand['env'] = {}): Promise<NativeOutput> {
    const command = this.#commandOf(task)
    const output = await runNatively({ ...command, env: { ...command.env, ...env } }, signal)
    const errors = this.#isPython && output.exitCode !== 0 ? Buffer.from(output.stderr).toString() : ''
    const refusal = this.#containment && REFUSED.exec(errors)
    if (refusal) throw new Error(`its containment stopped the script (${refusal[0]})`)
    const unfit = UNFIT_PYTHON.exec(errors)
    if (unfit)
      throw new Error(
        `${this.#executable} cannot run the script (${unfit[0]}). Name another Python with --compare-with`,
      )
    return output
  }

  #commandOf(task: JobDefinition): NativeCommand {
    const { invocation, source, context, packages = [] } = this.#job
    const { common } = invocation
    const containment = this.#containment
    const executable = containment?.executable ?? this.#executable
    const { args, env, inputPaths } = invocation.commandOf(task)
    const { stdin, files = [], folders } = invocation.programInput(task, task.input.read())
    const inherited = process.env.PYTHONPATH?.split(delimiter).filter(Boolean) ?? []
    const PYTHONPATH = [...inherited.map((folder) => resolve(context.root, folder)), '.'].join(delimiter)
    const outside = common.files.filter((file) => file.source !== resolve(context.root, file.path))
    return {
      executable,
      args: [...(source.isInterpreter ? [executable] : []), invocation.name, ...args],
      env: { ...(this.#isPython && { ...PYTHON_ENV, PYTHONPATH }), ...env },
      stdin,
      files,
      folders: [...(folders ?? []), ...invocation.outputFolders],
      shared: common.mounted,
      sourceOf: (path) => (inputPaths.includes(path) && task.input.path) || common.sourceOf(path),
      outsideNames: [...new Set(outside.map(({ path }) => path.split('/')[0] ?? ''))],
      linksShared: common.bytes > MAX_COPIED_BYTES,
      containment,
      localFiles: [...common.files, ...packages.map(({ source }) => ({ source }))],
    }
  }
}

/** Tries the containment, since many systems have the tool but forbid its namespaces. */
async function contain(python: string, project: string, signal: AbortSignal): Promise<Containment> {
  const containment = await Containment.find(python, project, signal)
  const { executable } = containment
  const command = { executable, args: [executable, '-S', '-c', ''], env: {}, stdin: undefined, files: [] }
  const { exitCode, stderr } = await runNatively(
    { ...command, shared: [], linksShared: false, containment },
    signal,
  )
  if (exitCode !== 0) throw createProgramError(Buffer.from(stderr).toString())
  return containment
}
