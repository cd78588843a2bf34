/** The public TypeScript API (docs/researchers/jobs.md). This file is shipped as it is, so it imports nothing. */

/**
 * Connects to a running agent: by default the one that `askee agent` starts.
 * @throws an error with the `code` `client/unreachable` if no agent runs, or `client/no-answer` if it is suspended or hangs
 */
export function connect(options?: ConnectOptions): Promise<Agent>

/** Runs all of a job's tasks on this machine, one after another, in the volunteers' sandbox. It needs no agent, and sends nothing. */
export function runLocally(
  program: string,
  options?: Omit<JobOptions, 'local'>,
): AsyncGenerator<JobEvent, void, undefined>

/**
 * Checks a job's record and replays its tasks, as `askee verify` does. It needs no agent. A difference is a verdict, not an exception.
 * @throws an error with the `code` `record/invalid` if the file is no record, or its structure is damaged
 */
export function verify(path: string, options?: VerifyOptions): Promise<Verification>

export interface CallOptions {
  /** Ends the wait for the agent. The call then throws the signal's reason. */
  readonly signal?: AbortSignal | undefined
}

export interface ConnectOptions extends CallOptions {
  /** The agent's data directory. */
  readonly data?: string | undefined
  /** The agent's control socket. */
  readonly control?: string | undefined
}

/** Holds no connection between calls, and so needs no closing. Errors have the `code` that `askee --json` prints. */
export interface Agent {
  readonly node: string
  /**
   * Runs a WASI program or a Python script on volunteers' machines, as `askee run` does. The job starts with the iteration.
   * Leaving the loop early cancels it. A failed task is a result, not an exception.
   */
  run(program: string, options?: JobOptions): AsyncGenerator<JobEvent, void, undefined>
  /** Lists every name that the job's record would publish, and writes no file. */
  record(job: string, options: RecordOptions & { readonly dryRun: true }): Promise<RecordListing>
  /** Saves the ended job with this name or id as one file that anybody can verify, as `askee record` does. */
  record(job: string, options?: RecordOptions & { readonly dryRun?: false }): Promise<SavedRecord>
  /** Whether the agent's own machine works as a volunteer, and why or why not, as in `askee why`. */
  status(options?: CallOptions): Promise<VolunteerStatus>
  /** The agent's volunteers, as in `askee volunteers`. */
  volunteers(options?: CallOptions): Promise<Volunteer[]>
}

/** Options without a comment are those of `askee run`. A misspelled option or a wrong value throws `cli/usage`. Other fields cause a warning. */
export interface JobOptions {
  /** The program's arguments, with placeholders such as `{}` and `{seed}`. */
  readonly args?: readonly (string | number)[]
  /** The folder at which relative paths start. Default: the working directory at the time of the call. */
  readonly cwd?: string
  /** Runs the job as {@link runLocally} does. */
  readonly local?: boolean
  /** Cancels the job on the volunteers too. The iteration then throws the signal's reason. */
  readonly signal?: AbortSignal | undefined
  /** One task for each combination of values, and each input. */
  readonly sweep?: Readonly<Record<string, readonly (string | number)[]>>
  /** The CPU time allowed for each task. Default: what the invitation asks for. */
  readonly timeMs?: number
  readonly each?: readonly string[]
  readonly params?: string
  readonly files?: readonly string[]
  readonly env?: Readonly<Record<string, string>>
  readonly outputDir?: string
  readonly results?: string | readonly string[]
  readonly return?: readonly string[]
  readonly template?: readonly string[]
  readonly okExit?: readonly number[]
  readonly memoryMb?: number
  readonly name?: string
  readonly priority?: number
  readonly invitation?: string
  readonly purpose?: string
  readonly f?: number
  readonly assurance?: 'strict' | 'audited' | 'adaptive'
  readonly inputDir?: readonly string[]
  readonly absent?: readonly string[]
  readonly absoluteFiles?: readonly string[]
  readonly followLinks?: boolean
  readonly literal?: boolean
  readonly header?: boolean
  readonly decimalComma?: boolean
  readonly retryFailed?: boolean
  readonly resend?: boolean
  readonly deepStack?: boolean
  readonly attested?: boolean
  readonly referee?: boolean
  readonly placeholder?: string
  readonly runtime?: string
  readonly check?: string
  readonly task?: string
  readonly kind?: string
  readonly admit?: string
  readonly outputKb?: number
  readonly fuel?: number
  readonly maxFailures?: number
  readonly deadlineMinutes?: number
  readonly minReputation?: number
  readonly provisional?: number
  readonly refereeBudget?: number
  readonly engines?: 'any' | 'diverse'
}

export type JobEvent = TaskResult | JobProgress | JobNotice

interface Task {
  /** The task's position in the job, from 0. */
  readonly index: number
  readonly name: string
  /** The absolute path of the input file. */
  readonly input: string | null
  readonly parameters: Readonly<Record<string, string>>
}

/** Results arrive in any order. If an audit corrects one, its task gets another result, which replaces the first. */
export interface TaskResult extends Task {
  readonly type: 'result'
  /** Why the task failed, such as `exit code 3`. Null if it succeeded. */
  readonly failure: string | null
  readonly stdout: Uint8Array
  readonly stderr: Uint8Array
  /** The files that the program created. */
  readonly files: readonly { readonly path: string; readonly bytes: Uint8Array }[]
}

/** Emitted when a field changes, at most once a second. */
export interface JobProgress {
  readonly type: 'progress'
  /** The tasks that have succeeded or failed. */
  readonly done: number
  readonly total: number
  /** Why the job cannot advance, such as `no-volunteers` or `held`. */
  readonly stalled: string | undefined
}

/** A message that `askee run` would print. */
export interface JobNotice {
  readonly type: 'note' | 'warning'
  readonly code: string
  readonly message: string
}

export interface VolunteerStatus {
  /** `unused`: the machine has no live consent. */
  readonly state: 'working' | 'waiting' | 'paused' | 'finishing' | 'unused'
  /** The reasons for the state, such as `person/paused`. The first is decisive. */
  readonly reasons: readonly { readonly code: string }[]
  readonly running: readonly { readonly requester: string; readonly purpose: string }[]
}

export interface Volunteer {
  readonly node: string
  readonly label?: string | undefined
  /** Such as `working`, `paused` or `offline` (docs/researchers/volunteers.md). */
  readonly state: string
  readonly cpus: number
  readonly busyCpus: number
  readonly taskTimeMs: number
}

export interface RecordOptions extends CallOptions {
  /** The file to write. Default: a name with the job's id, in the working directory. */
  readonly output?: string
  /** Each is a name, optionally with an ORCID: `Name <https://orcid.org/0000-0002-1825-0097>`. */
  readonly authors?: readonly string[]
  /** The SPDX identifier of the license of your code, inputs and results, such as `CC-BY-4.0`. */
  readonly license?: string
  /** Larger input files are left out, and named by their SHA-256. */
  readonly maxInputMb?: number
}

/** What a record publishes. */
export interface RecordListing {
  /** The size of the file. */
  readonly bytes: number
  readonly tasks: number
  /** The key to publish with the record. */
  readonly signer: string
  readonly contents: readonly RecordContent[]
  /** The programs, functions and files of which the results used more than one version. */
  readonly severalVersions: readonly { readonly name: string; readonly count: number }[]
  /** The contents as text, with the first names of each kind. */
  readonly report: string
  /** What you should know before you publish it. */
  readonly warnings: readonly string[]
}

/** One kind of content (docs/researchers/records.md). */
export interface RecordContent {
  /** `leftOut` has the files that `maxInputMb` has left out. */
  readonly kind:
    | 'program'
    | 'code'
    | 'packages'
    | 'shared'
    | 'inputs'
    | 'variables'
    | 'items'
    | 'results'
    | 'volunteers'
    | 'receipts'
    | 'runtime'
    | 'leftOut'
  readonly count: number
  readonly bytes: number
  /** A dry run lists all `count` names, and a saved record only the first. Receipts have no names. */
  readonly entries: readonly {
    readonly name: string
    readonly version?: string | undefined
    readonly bytes: number
  }[]
}

export interface SavedRecord extends RecordListing {
  readonly path: string
  /** Present if it has replaced an earlier record. */
  readonly hasReplaced?: true
}

export interface VerifyOptions extends CallOptions {
  /** How many random tasks to replay. Default: 10. */
  readonly sample?: number | 'all'
  /** Folders with the files that were left out. */
  readonly inputs?: readonly string[]
  /** The key with which the record must be signed. */
  readonly signer?: string
  /** The CPU time that each replay may take. Default: ten minutes. */
  readonly timeMs?: number
}

export interface Verification {
  /** `incomplete`: nothing differs, but a chosen task could not be replayed. `verified` covers the results only as far as `replays` says. */
  readonly verdict: 'verified' | 'different' | 'incomplete'
  /** What was found, and what that proves and does not prove, in plain words. */
  readonly report: string
  /** The key whose signature is valid. Compare it with the one that the authors have published. */
  readonly signer: string | null
  readonly tasks: number
  readonly receipts: { readonly verified: number; readonly withheld: number }
  readonly replays: { readonly chosen: number; readonly equal: number }
  /** The first 100 differences. One without a task concerns the whole record. */
  readonly differences: readonly { readonly task?: string; readonly problem: string }[]
  /** The files that the record does not list, with the first 100 paths. A `misleading` one could be taken for a result, and is a difference too. */
  readonly unlisted: Readonly<
    Record<'ignored' | 'misleading', { readonly count: number; readonly paths: readonly string[] }>
  >
}
