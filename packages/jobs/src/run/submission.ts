/** Runs that a client in another language describes through the control API. The agent calls these functions for it. */
import { createHash } from 'node:crypto'
import type {
  CampaignSubmission,
  Phrase,
  RunPlanView,
  RunSettings,
  RunSubmission,
  SubmittedRunView,
} from '@askee/client'
import { AskeeError, systemClock, systemRandom, systemTimers } from '@askee/core'
import { formatDuration, parseDuration } from '@askee/core/text'
import { MIB } from '@askee/core/units'
import type { PreparedTask, ProgramFile } from '@askee/wasi'
import { listAdvice } from '../campaign/advice.ts'
import { resolveLimits } from '../campaign/defaults.ts'
import {
  assertInputSize,
  type CampaignInput,
  type InputUploader,
  inputFromBytes,
  MAX_INLINE_INPUT_BYTES,
  MAX_INLINE_TOTAL_BYTES,
} from '../campaign/inputs.ts'
import { MAX_TASK_TIME } from '../campaign/limits.ts'
import { prepareWithinLimits } from '../campaign/plan.ts'
import { type CampaignDraft, MAX_CAMPAIGN_TASKS, submitCampaign } from '../campaign/send.ts'
import { assertWithinInvitationLimits, resolveCampaignTerms } from '../campaign/terms.ts'
import { type UsageDetails, usageError } from '../errors.ts'
import type { Emit } from '../events.ts'
import type { JobHost } from '../host.ts'
import { createDuplicatePathError } from '../inputs/task-paths.ts'
import type { CampaignOptions } from '../options.ts'
import { parseRunOptions } from '../parse-options.ts'
import { option, phrase, withFlags } from '../phrase.ts'
import { spreadDates } from '../planning/conditions.ts'
import { createProgramCompleter } from '../planning/program-environment.ts'
import { findTimeZone } from '../planning/time-zone.ts'

/** How many inputs are encoded before the agent's other work gets a turn. */
const INPUTS_PER_TURN = 500

export type ReadBlock = (digest: string) => Promise<Uint8Array>
type Task = RunSubmission['tasks'][number]
type Resolved = Pick<CampaignDraft, 'work' | 'options'>

/** @throws AskeeError `job/which-invitation`, `job/which-kind`, `job/limit` */
export function planRun(client: JobHost, settings: RunSettings): Promise<RunPlanView> {
  return withApiErrors(async () => {
    const { work, options } = await resolve(client, settings)
    const limits = await resolveLimits(options, work)
    assertWithinInvitationLimits(work, limits)
    return {
      purpose: work.purpose,
      kind: work.kind,
      memoryMb: limits.memoryBytes / MIB,
      replicas: replicasOf(options),
      maxTasks: MAX_CAMPAIGN_TASKS,
      inlineBytes: MAX_INLINE_INPUT_BYTES,
      inlineTotalBytes: MAX_INLINE_TOTAL_BYTES,
    }
  })
}

/**
 * @param stored what a job that can be continued stores with the campaign
 * @throws AskeeError those of {@link planRun}, `job/too-many-inputs`, `job/input`, `wasm/*`
 */
export function submitRun(
  client: JobHost,
  readBlock: ReadBlock,
  run: RunSubmission,
  stored: Pick<CampaignSubmission, 'calls' | 'job'> = {},
): Promise<SubmittedRunView> {
  return withApiErrors(async () => {
    if (run.tasks.length > MAX_CAMPAIGN_TASKS)
      throw usageError(
        `there are ${run.tasks.length} inputs, but one request takes at most ${MAX_CAMPAIGN_TASKS}: send them in parts`,
        'too-many-inputs',
      )
    const warnings: string[] = []
    const notes: Phrase[] = []
    const emit: Emit = (event) => {
      if (event.type === 'note') notes.push(event.phrase ?? [event.message])
      if (event.type === 'warning') warnings.push(event.message)
    }
    const { taskNames, idempotencyKey } = run
    const job = { ...run.job, ...stored.job }
    const status = await client.status(undefined, 0)
    const resolved = await resolve(client, run.options)
    const planned = {
      ...resolved,
      limits: await resolveLimits(resolved.options, resolved.work),
      areCeilings: true,
    }
    const plan = { ...planned, ...(await loadProgram(run.program, readBlock, planned)) }
    const { work, limits, options, kind } = plan
    assertWithinInvitationLimits(work, limits)
    const inputs = await encodeInputs(run, kind, readBlock)
    const part = { ...stored, job: { ...job, format: kind }, ...(taskNames && { taskNames }) }
    const program = run.label ?? run.args[0]
    const id = await submitCampaign(client, { ...plan, program }, inputs, emit, {
      status,
      idempotencyKey,
      part,
      // A job gets one estimate, however many rounds or retries it has.
      estimated: job.id === undefined ? inputs : [],
    })
    const advice = listAdvice({ limits, invited: work.invited })
    return {
      id,
      kind,
      replicas: replicasOf(options),
      warnings,
      notes,
      advice: Object.fromEntries(Object.entries(advice).map(([cause, text]) => [cause, withFlags(text)])),
      advicePhrases: advice,
    }
  })
}

async function loadProgram(
  program: RunSubmission['program'],
  readBlock: ReadBlock,
  plan: Pick<CampaignDraft, 'limits' | 'options'>,
): Promise<Pick<CampaignDraft, 'task' | 'limits'> & Pick<PreparedTask, 'kind'>> {
  if (typeof program !== 'string') return { task: { stored: program }, limits: plan.limits, kind: 'program' }
  const [{ prepareTask }, module] = await Promise.all([import('@askee/wasi'), readBlock(program)])
  const { task, limits } = await prepareWithinLimits(
    (memoryBytes) => prepareTask(module, { input: 'described', isObserved: true, memoryBytes }),
    plan,
  )
  return { task, limits, kind: task.kind }
}

async function resolve(client: JobHost, settings: RunSettings): Promise<Resolved> {
  const { time, wallSeconds, ...others } = settings
  if (time !== undefined && wallSeconds !== undefined)
    throw usageError(phrase`give ${option('time')} or ${option('wall-seconds')}, not both`, 'limit')
  const { memoryMb, outputKb, fuel, assurance } = settings
  const options = {
    ...parseRunOptions({ memoryMb, outputKb, fuel, assurance }),
    ...others,
    time: parseTime(time ?? wallSeconds),
  }
  // Unlike the command line, the API accepts a purpose together with an invitation.
  const { invitation = '', ...terms } = options
  const invitations = async () =>
    (await client.invitations('terms')).filter(({ id }) => id.startsWith(invitation))
  const work = await resolveCampaignTerms({ invitations }, options.purpose === undefined ? options : terms)
  return { work, options }
}

function parseTime(given: string | number | undefined): number | undefined {
  if (given === undefined) return undefined
  const time = typeof given === 'string' ? parseDuration(given) : Math.round(given * 1000)
  if (time >= 1000 && time <= MAX_TASK_TIME) return time
  throw usageError(
    phrase`${option('time')}: expected 1s to ${formatDuration(MAX_TASK_TIME)}, such as 45s, 90m or 1h30m; received ${JSON.stringify(given)}`,
    'limit',
  )
}

function replicasOf({ assurance, f }: CampaignOptions): number {
  return assurance === 'strict' ? 2 * f + 1 : f + 1
}

async function encodeInputs(
  run: RunSubmission,
  kind: PreparedTask['kind'],
  readBlock: ReadBlock,
): Promise<CampaignInput[]> {
  const { encodeProgramInputParts } = await import('@askee/wasi')
  const read = async (content: Task['stdin']): Promise<Uint8Array> =>
    typeof content === 'string' ? readBlock(content) : Buffer.from(content?.base64 ?? '', 'base64')
  const readFiles = (files: Task['files'] = {}, times: Task['modified'] = {}): Promise<ProgramFile[]> =>
    Promise.all(
      Object.entries(files).map(async ([path, content]) => ({
        path,
        bytes: await read(content),
        modified: times[path],
      })),
    )
  const common = await readFiles(run.files, run.modified)
  // A repeated submission has the same key, and must have the same inputs.
  const entropy = run.idempotencyKey ?? systemRandom.bytes(32)
  const dateOf = spreadDates(run.date ?? systemClock.now(), run.tasks.length)
  const env =
    typeof run.program === 'string'
      ? createProgramCompleter(await readBlock(run.program))(run.zone ?? findTimeZone(), run.env)
      : (run.env ?? {})
  const encode = async (task: Task, index: number): Promise<Uint8Array[]> => {
    const [args, stdin, own] = [
      task.args ?? run.args,
      await read(task.stdin),
      await readFiles(task.files, task.modified),
    ]
    const files = [...own, ...common]
    if (kind === 'task') {
      if (args.length <= 1 && files.length === 0) return [stdin]
      throw usageError(`${args[0]} is not a WASI program: it takes no arguments and no files`)
    }
    const clash = own.find(({ path }) => Object.hasOwn(run.files ?? {}, path))
    if (clash !== undefined) throw createDuplicatePathError(clash.path)
    const seed =
      task.seed === undefined
        ? createHash('sha256').update(entropy).update(`/${index}`).digest()
        : Buffer.from(task.seed, 'hex')
    return encodeProgramInputParts({ args, env, stdin, files, seed, date: dateOf(index) })
  }
  const inputs: CampaignInput[] = []
  let totalBytes = 0
  for (const [i, task] of run.tasks.entries()) {
    if ((i + 1) % INPUTS_PER_TURN === 0) await systemTimers.sleep(0)
    const parts = await encode(task, i)
    const length = parts.reduce((sum, part) => sum + part.byteLength, 0)
    assertInputSize(`input ${i}`, length)
    totalBytes += length
    // Encoding an input again when it is sent bounds the memory.
    const deferred = {
      digest: '',
      length,
      async upload(send: InputUploader): Promise<void> {
        this.digest = await send(await encode(task, i))
      },
    }
    inputs.push(totalBytes <= MAX_INLINE_TOTAL_BYTES ? inputFromBytes(Buffer.concat(parts)) : deferred)
  }
  return inputs
}

/** Gives each of the user's mistakes a code of the control API. */
async function withApiErrors<T>(work: () => Promise<T>): Promise<T> {
  try {
    return await work()
  } catch (error) {
    if (!(error instanceof AskeeError) || !['cli/usage', 'wasi/input'].includes(error.code)) throw error
    const { reason = 'input' } = error.details as UsageDetails
    throw new AskeeError(`job/${reason}`, error.message, error.details)
  }
}
