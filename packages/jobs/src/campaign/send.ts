import { userInfo } from 'node:os'
import { basename, extname, resolve } from 'node:path'
import type { CampaignSubmission, JobLabelsView, NodeStatusView } from '@askee/client'
import { systemRandom, toHex } from '@askee/core'
import { HOUR, MIB } from '@askee/core/units'
import type { ExecutionLimits, SharedImageReader } from '@askee/sandbox'
import type { PreparedTask } from '@askee/wasi'
import { type AwaitedCampaigns, type Emit, note, withProgress } from '../events.ts'
import type { JobHost } from '../host.ts'
import { type CampaignOptions, selectAssuranceLevel } from '../options.ts'
import { option, phrase } from '../phrase.ts'
import { digestOfModule } from '../program/converted.ts'
import { readAndPrepareModule } from '../program/prepare.ts'
import { listAudienceNotes } from './audience.ts'
import { type CampaignInput, sendInputs } from './inputs.ts'
import { DEFAULT_MEMORY_AND_TIME, type MemoryAndTimeLimits, readExplicitLimits } from './limits.ts'
import { retryAcrossAgentRestarts } from './restarts.ts'
import type { CampaignTerms } from './terms.ts'
import { type JobData, noteTransferTime } from './transfer-time.ts'

export const MAX_CAMPAIGN_TASKS = 100_000
/** A module up to this size is uploaded without asking whether the agent has it. */
const SMALL_MODULE_BYTES = 16 * MIB
const PAGE_BYTES = 65_536
/** If the user sets no deadline, a campaign ends once it has made no progress for this long. */
const STALL_MS = 7 * 24 * HOUR
const MAX_SUBMIT_ATTEMPTS = 5
/** The default memory and time limits in the inner manifest, which has no ceilings. */
const BASELINE: MemoryAndTimeLimits = { memoryBytes: DEFAULT_MEMORY_AND_TIME.memoryBytes, timeMs: HOUR }
const PYTHON_NEEDS_V8 = phrase`With the default Python runtime, this job can never finish: ${option('engines', 'diverse')} needs answers from wasmtime, which cannot compile that runtime. Use ${option('engines', 'any')}.`

/** A campaign without its inputs. */
export interface CampaignPlan {
  /** The path of the program or script. */
  readonly program?: string | undefined
  readonly task: PreparedTask
  readonly checker?: Uint8Array | undefined
  /** The image of the files that all tasks share. */
  readonly shared?: SharedImageReader | undefined
  /** Returns an image to send in place of `shared`. It gives the same results, so it does not affect the tasks' keys. */
  readonly trimShared?: (() => Promise<SharedImageReader | undefined>) | undefined
  /** The image that the tasks' keys cover, if it is not `shared`. */
  readonly keyedShared?: SharedImageReader | undefined
  /** The part of `shared` that is an interpreter's library, in bytes. */
  readonly libraryBytes?: number | undefined
  readonly work: CampaignTerms
  readonly limits: ExecutionLimits
  /** Whether `limits` are upper bounds, so that volunteers with lower limits still receive the tasks that fit. */
  readonly areCeilings: boolean
  readonly options: CampaignOptions & {
    readonly outputDir?: string | undefined
    readonly okExit?: readonly number[]
  }
}

/** Reads and prepares the checker that the options name. @throws AskeeError `cli/usage`, `wasm/*` */
export async function readCheckerModule(
  { check, memoryMb }: CampaignOptions,
  emit: Emit,
): Promise<Uint8Array | undefined> {
  if (check === undefined) return undefined
  const memoryBytes = memoryMb === undefined ? DEFAULT_MEMORY_AND_TIME.memoryBytes : memoryMb * MIB
  return (await readAndPrepareModule(check, { memoryBytes, stack: 'usual' }, emit)).module
}

/** Lowers the memory limit to the maximum that the module declares. A higher limit would needlessly exclude volunteers. */
export function limitToDeclaredMemory(
  { memory }: Pick<PreparedTask['admission'], 'memory'>,
  limits: ExecutionLimits,
): ExecutionLimits {
  const declared = Math.max(1, memory?.max ?? Infinity) * PAGE_BYTES
  return { ...limits, memoryBytes: Math.min(limits.memoryBytes, declared) }
}

/** The parts of a plan that {@link sendCampaign} needs. */
export interface CampaignDraft extends Omit<CampaignPlan, 'task'> {
  /** The module, or the digests of a module and an image that the agent already has. */
  readonly task: Pick<PreparedTask, 'module'> | { readonly stored: StoredProgram }
}

type StoredProgram = Pick<CampaignSubmission, 'module' | 'shared'>

export function createIdempotencyKey(): string {
  return toHex(systemRandom.bytes(16))
}

export interface SendOptions {
  /** The agent's status, if the caller has it. */
  readonly status?: NodeStatusView | undefined
  /** Identifies the submission across commands. Default: a new key. */
  readonly idempotencyKey?: string | undefined
  /** Called after the uploads, before each attempt to submit. If it throws, the attempt is not made. */
  readonly beforeSubmit?: () => void
  /** The inputs whose transfer time is estimated, if the command sends several campaigns. Default: this campaign's. */
  readonly estimated?: readonly Pick<CampaignInput, 'length'>[]
  /** What makes the campaign a part of a job. */
  readonly part?: Pick<CampaignSubmission, 'job' | 'held' | 'taskNames' | 'taskRows' | 'calls'>
}

/**
 * Submits a campaign for the user of this process. If the agent restarts or the response is lost, it sends everything again
 * with the same idempotency key.
 * @returns the campaign's id
 */
export async function sendCampaign(
  client: JobHost,
  plan: CampaignDraft,
  inputs: readonly CampaignInput[],
  emit: Emit,
  { status: known, idempotencyKey = createIdempotencyKey(), part, ...others }: SendOptions = {},
): Promise<string> {
  const status = known ?? (await client.status(undefined, 0))
  const options = { ...others, status, part: { ...part, job: { ...currentOwner(), ...part?.job } } }
  const attempt = () => submitCampaign(client, plan, inputs, emit, { ...options, idempotencyKey })
  return retryAcrossAgentRestarts(client, attempt, emit, MAX_SUBMIT_ATTEMPTS)
}

/** Uploads the module, the checker, the shared files and the inputs, and makes one attempt to submit the campaign. */
export async function submitCampaign(
  client: JobHost,
  plan: CampaignDraft,
  inputs: readonly CampaignInput[],
  emit: Emit,
  {
    status,
    idempotencyKey,
    beforeSubmit,
    part,
    estimated = inputs,
  }: SendOptions & { readonly status: NodeStatusView },
): Promise<string> {
  const { task, options } = plan
  const tasks = inputs.length + (part?.job?.unsent ?? 0)
  if (part?.job?.id === undefined) {
    for (const notice of await listAudienceNotes(client, options, tasks)) emit(notice)
    if (options.engines === 'diverse' && isPython(plan)) emit(note('advice', PYTHON_NEEDS_V8))
  }
  const slow =
    estimated.length > 0 &&
    (await noteTransferTime(client, status, await measureJob(client, status, plan, estimated)))
  if (slow) emit(slow)
  const queued = buildQueueFields(plan.program, options)
  const job: JobLabelsView = { ...queued.job, ...buildJobRules(options), format: 'task', ...part?.job }
  const listed = await sendInputs(client, inputs, emit)
  const program = 'stored' in task ? task.stored : { module: await sendModule(client, task.module, emit) }
  const check = plan.checker && (await client.putBlock(plan.checker))
  const image = (await plan.trimShared?.()) ?? plan.shared
  const shared = image && (await uploadSharedImage(client, image, emit))
  beforeSubmit?.()
  emit({ type: 'submitting' })
  const { id } = await client.submit({
    ...buildSubmitRequest(program, listed, plan),
    ...(check !== undefined && { check }),
    ...(shared && { shared }),
    ...queued,
    ...part,
    job,
    ...(idempotencyKey !== undefined && { idempotencyKey }),
  })
  emit({ type: 'submitted', campaign: id })
  return id
}

/** Whether the job runs a script, or a function, whose runtime the Python package has stored. */
function isPython({ task, program = '' }: CampaignDraft): boolean {
  return 'stored' in task || extname(program).toLowerCase() === '.py'
}

async function measureJob(
  client: JobHost,
  status: NodeStatusView,
  { task, shared, libraryBytes, work, limits, options }: CampaignDraft,
  inputs: NonNullable<SendOptions['estimated']>,
): Promise<JobData> {
  let commonBytes = shared?.size ?? 0
  // An interpreter serves many campaigns, and volunteers download it for the first.
  if ('module' in task) {
    const wasSent =
      libraryBytes !== undefined && (await client.blockSize(digestOfModule(task.module))) !== null
    commonBytes = wasSent ? Math.max(0, commonBytes - libraryBytes) : commonBytes + task.module.byteLength
  } else if (status.campaigns.over + status.campaigns.running.length === 0)
    commonBytes += ((await client.blockSize(task.stored.module)) ?? 0) + (task.stored.shared?.bytes ?? 0)
  const { f } = options
  return {
    purpose: work.purpose,
    tasks: inputs.length,
    replicas: { strict: 2 * f + 1, audited: f + 1, adaptive: f + 1, checked: 1 }[
      selectAssuranceLevel(options)
    ],
    inputBytes: inputs.reduce((sum, { length }) => sum + length, 0),
    commonBytes,
    maxTaskTime: limits.wallTime,
  }
}

/** The fields of a submission that name the campaign and place it in the queue. */
function buildQueueFields(
  program: string | undefined,
  { name, priority, outputDir }: CampaignPlan['options'],
): Pick<CampaignSubmission, 'job' | 'priority'> {
  const job = {
    ...(name !== undefined && { name }),
    ...(program !== undefined && { program: basename(program) }),
    ...(outputDir !== undefined && { outputDir: resolve(outputDir) }),
  }
  return { job, ...(priority !== undefined && { priority }) }
}

/** The labels that decide what counts as a failure, and how many a job may have. */
export function buildJobRules({ okExit = [], maxFailures }: CampaignPlan['options']): JobLabelsView {
  return { okExit: [...okExit], ...(maxFailures !== undefined && { maxFailures }) }
}

function currentOwner(): JobLabelsView {
  try {
    return { owner: userInfo().username }
  } catch {
    // A container may run under a user ID that has no name.
    return {}
  }
}

/** Stores a module in the agent, and returns the module's digest. A large module is uploaded only if the agent lacks it. */
export async function sendModule(client: JobHost, module: Uint8Array, emit: Emit): Promise<string> {
  if (module.byteLength <= SMALL_MODULE_BYTES) return client.putBlock(module)
  const input = { digest: digestOfModule(module), length: module.byteLength, content: module }
  if ((await client.blockSize(input.digest)) === null) await sendInputs(client, [input], emit)
  return input.digest
}

/** Uploads the image of shared files to the agent, skipping the chunks that it already has. */
export function uploadSharedImage(
  client: JobHost,
  image: SharedImageReader,
  emit: Emit,
): ReturnType<JobHost['putShared']> {
  return withProgress(emit, (progress) =>
    client.putShared(image, (done) => progress({ step: 'store-shared', done, total: image.size })),
  )
}

function buildSubmitRequest(
  program: StoredProgram,
  inputs: CampaignSubmission['inputs'],
  { work, limits, areCeilings, options }: Omit<CampaignPlan, 'task'>,
): CampaignSubmission {
  const { fuel, memoryBytes, outputBytes, wallTime } = limits
  const { deadlineMinutes, assurance, provisional, referee, refereeBudget } = options
  const requested = readExplicitLimits(options)
  const baseline = {
    memoryBytes: Math.min(memoryBytes, requested.memoryBytes ?? BASELINE.memoryBytes),
    wallTimeMs: Math.min(wallTime, requested.timeMs ?? BASELINE.timeMs),
  }
  return {
    purpose: work.purpose,
    kind: work.kind,
    ...program,
    inputs,
    resources: { fuel: String(fuel), memoryBytes, outputBytes, wallTimeMs: wallTime },
    f: options.f,
    engines: options.engines,
    minReputation: options.minReputation,
    ...(options.admit !== undefined && { admission: options.admit }),
    ...(options.prove !== undefined && { prove: options.prove }),
    ...(assurance === 'adaptive' && { assurance, provisional }),
    ...(selectAssuranceLevel(options) === 'audited' && { assurance }),
    ...(referee === false && { referee }),
    ...(refereeBudget !== undefined && { refereeBudget }),
    ...(options.attested === true && { claims: true }),
    ...(areCeilings && { limits: 'ceilings', baseline }),
    ...(deadlineMinutes === undefined
      ? { deadlineMs: STALL_MS, deadlineFrom: 'progress' }
      : { deadlineMs: deadlineMinutes * 60_000 }),
  }
}

/** Collects what the progress display needs to know about submitted campaigns. */
export function toAwaitedCampaigns(ids: readonly string[], plan: CampaignPlan): AwaitedCampaigns {
  const { f, engines, prove } = plan.options
  const { purpose, invited } = plan.work
  const assurance = selectAssuranceLevel(plan.options)
  const context = { limits: plan.limits, invited }
  return { ids, purpose, f, engines, assurance, isProven: prove !== undefined, context }
}

/**
 * Reports running campaigns that the user may have forgotten, because they still use the volunteers' time.
 * @param own the campaigns of this job
 */
export async function warnAboutOtherCampaigns(
  client: JobHost,
  emit: Emit,
  own: ReadonlySet<string>,
): Promise<void> {
  // A command that failed here would be repeated, although its campaign exists.
  const all = await client.campaigns('running').catch(() => [])
  const running = all.filter(({ state, held }) => state === 'running' && !held)
  const ownPriority = running.find(({ id }) => own.has(id))?.priority ?? 0
  const campaigns = running
    .filter(({ id, priority = 0 }) => !own.has(id) && priority >= ownPriority)
    .map(({ id }) => id)
  if (campaigns.length > 0) emit({ type: 'other-campaigns', campaigns })
}
