import {
  CooperativeYield,
  type Milliseconds,
  type Random,
  silentLogger,
  systemClock,
  systemRandom,
  systemTimers,
} from '@askee/core'
import { chooseExecutor, type EngineDescription, type Executor } from '@askee/sandbox'
import { SIGNATURE_PATH } from '../format/paths.ts'
import type { Header, Line, PartLine } from '../format/schema.ts'
import { ContentReader } from './content.ts'
import { RecordFiles } from './files.ts'
import { type Finding, Findings } from './findings.ts'
import { readHeader, readIndex } from './index-reader.ts'
import { IntegrityCheck } from './integrity.ts'
import { Replayer, type ReplayOutcome } from './replay.ts'

const DEFAULT_SAMPLE = 10
const DEFAULT_TIME: Milliseconds = 600_000
const NO_REPLAYS = { chosen: 0, equal: 0, missingData: 0, outOfTime: 0, notRunnable: 0 }

export interface VerifyOptions {
  /** How many results to replay, chosen at random. */
  readonly sample?: number | 'all' | undefined
  /** Folders with the files that were left out. */
  readonly inputs?: readonly string[] | undefined
  /** The node id that must have signed the record. */
  readonly signer?: string | undefined
  /** The CPU time that each replay may take. */
  readonly timeMs?: Milliseconds | undefined
  readonly signal?: AbortSignal | undefined
  readonly onProgress?: (step: 'check' | 'replay', done: number, total?: number) => void
}

export interface Verification {
  /**
   * `incomplete`: nothing differs, but a chosen task could not be replayed. `verified` covers the results only as far as
   * `replays` says.
   */
  readonly verdict: 'verified' | 'different' | 'incomplete'
  /** Untrusted text. */
  readonly title: string
  readonly job: string
  /** The node id whose signature is valid, or null. */
  readonly signer: string | null
  /** The wrapping folder that was entered, with a final slash, or empty. Untrusted text. */
  readonly folder: string
  readonly tasks: number
  readonly results: number
  /** The results whose program or data is partly absent, and so was not verified. */
  readonly incomplete: number
  /** The tasks that later ones replaced. The record has only the digests of their inputs. */
  readonly replaced: number
  /** The tasks whose plain values rest on the signer's word, because their inputs and outputs are withheld. */
  readonly excerpts: number
  /** False if another release has worded the page and the metadata, so that only their digests were checked. */
  readonly isPageCompared: boolean
  /** Whether the record has a function's items and values in plain form. */
  readonly hasValues: boolean
  /** `keys`: how many different keys signed the verified receipts. */
  readonly receipts: { readonly verified: number; readonly withheld: number; readonly keys: number }
  readonly replays: Readonly<Record<ReplayOutcome | 'chosen', number>>
  /** How the replays were isolated. Null if there were none. */
  readonly sandbox: EngineDescription['tier'] | null
  readonly differenceCount: number
  /** The first 100. */
  readonly differences: readonly Finding[]
  /** The files that the record does not list. They are looked for only if its own files are unchanged. */
  readonly unlisted: Findings['unlisted']
}

interface Components {
  /** Chooses the sample. The record's author must not be able to predict it. */
  readonly random?: Random
  /** A started executor. Default: the strongest sandbox of this computer. */
  readonly executor?: Executor
}

/**
 * Verifies an untrusted record, given as its archive or its unpacked folder. It writes nothing.
 * @throws AskeeError `record/invalid`, `record/newer`, `file/*`
 */
export async function verifyRecord(
  path: string,
  options: VerifyOptions = {},
  components: Components = {},
): Promise<Verification> {
  using files = await RecordFiles.open(path)
  const checked = await checkRecord(files, options)
  const { header, contents, findings, results } = checked

  // A replay adds nothing once a difference is traced to its task.
  const sample = findings.listed.some(({ task }) => task !== undefined)
    ? 0
    : (options.sample ?? DEFAULT_SAMPLE)
  const chosen = sample === 'all' ? results : Math.min(sample, results)
  const replayed = await replaySample(
    { files, header, contents, findings, results, chosen },
    options,
    components,
  )
  return toVerification(checked, replayed)
}

export interface CheckedRecord {
  readonly header: Header
  readonly isSigned: boolean
  readonly folder: string
  readonly contents: ContentReader
  readonly findings: Findings
  readonly check: IntegrityCheck
  readonly tasks: number
  readonly results: number
}

/**
 * Verifies every digest and signature, and replays nothing.
 * @param onLine receives each line of the index. It can be trusted only if the check ends without a finding
 */
export async function checkRecord(
  files: RecordFiles,
  options: VerifyOptions,
  onLine?: (line: Line) => void,
): Promise<CheckedRecord> {
  const { header, isSigned } = await readHeader(files)
  const contents = new ContentReader(files, options.inputs ?? [])
  const findings = new Findings()
  if (!isSigned) findings.add(undefined, `the record was changed after ${SIGNATURE_PATH} was made`)
  if (header.signer !== (options.signer ?? header.signer))
    findings.add(undefined, 'the record names another key than you expect')

  const check = new IntegrityCheck(header, files, contents, findings)
  const turn = new CooperativeYield({ clock: systemClock, timers: systemTimers })
  let [tasks, results] = [0, 0]
  for await (const line of readIndex(files, header, (file) =>
    findings.add(undefined, `${file} was changed`),
  )) {
    await check.add(line)
    onLine?.(line)
    if (line.type === 'task') tasks++
    if (line.type === 'task' && line.result) results++
    await turn.pause()
    options.signal?.throwIfAborted()
    options.onProgress?.('check', tasks)
  }
  await check.end()
  return { header, isSigned, folder: files.folder, contents, findings, check, tasks, results }
}

export function toVerification(
  { header, isSigned, folder, findings, check, tasks, results }: CheckedRecord,
  { replays, sandbox }: Replayed = { replays: NO_REPLAYS, sandbox: null },
): Verification {
  const { returned, signed } = check.summary.receipts
  return {
    verdict: findings.count > 0 ? 'different' : replays.equal < replays.chosen ? 'incomplete' : 'verified',
    title: header.title,
    job: header.job,
    signer: isSigned ? header.signer : null,
    folder,
    tasks,
    results,
    incomplete: check.incomplete,
    replaced: check.summary.counts.replaced,
    excerpts: check.excerpts,
    isPageCompared: check.isPageCompared,
    hasValues: header.version !== 1 && header.generated.values !== undefined,
    receipts: { verified: signed, withheld: returned - signed, keys: check.signers.size },
    replays,
    sandbox,
    differenceCount: findings.count,
    differences: findings.listed,
    unlisted: findings.unlisted,
  }
}

type Replayed = Pick<Verification, 'replays' | 'sandbox'>

interface Sampling {
  readonly files: RecordFiles
  readonly header: Header
  readonly contents: ContentReader
  readonly findings: Findings
  readonly results: number
  readonly chosen: number
}

async function replaySample(
  { files, header, contents, findings, results, chosen }: Sampling,
  { timeMs = DEFAULT_TIME, signal = new AbortController().signal, onProgress }: VerifyOptions,
  { random = systemRandom, executor: given }: Components,
): Promise<Replayed> {
  const replays = { ...NO_REPLAYS, chosen }
  if (chosen === 0) return { replays, sandbox: null }
  const ports = { clock: systemClock, timers: systemTimers, logger: silentLogger }
  // V8 starts at once, whereas wasmtime first compiles the whole program. Only Linux can contain V8.
  const policy = process.platform === 'linux' ? 'v8' : 'best'
  const executor = given ?? chooseExecutor(ports, { policy, priority: 'normal' })
  let sandbox: Verification['sandbox'] = null
  const start = async (): Promise<Executor> => {
    if (given === undefined) await executor.start(signal)
    sandbox = executor.describe().tier
    return executor
  }
  const replayer = new Replayer(contents, start, timeMs, signal)
  let part: PartLine | undefined
  let [left, wanted] = [results, chosen]
  try {
    for await (const line of readIndex(files, header, () => undefined)) {
      if (line.type === 'part') part = line
      // Selection sampling gives every subset the same chance, in one pass.
      if (line.type !== 'task' || line.result === undefined || random.below(left--) >= wanted) continue
      const { result } = line
      onProgress?.('replay', chosen - wanted, chosen)
      await findings.attempt(line.name, async () => {
        replays[await replayer.replay(part as PartLine, line, result)]++
      })
      if (--wanted === 0) break
    }
  } finally {
    if (given === undefined) await executor.stop()
  }
  return { replays, sandbox }
}
