import { addAbortListener } from 'node:events'
import { hashAndDiscard } from '@askee/compute-protocol/disputes/replay'
import type { Manifest } from '@askee/compute-protocol/manifest'
import { isStreamed, openStoredInput, readWholeInput } from '@askee/compute-protocol/stored-input'
import { digestOfOutput } from '@askee/compute-protocol/task-output'
import { type Digest, errorCode, type Fuel, type Milliseconds } from '@askee/core'
import { type Executor, toInputFields } from '@askee/sandbox'
import { instrumentInThread } from '@askee/wasm'
import type { StoredBytes } from '../bytes.ts'
import type { PartLine, RecordedResult, TaskLine } from '../format/schema.ts'
import { allowedMemoryBytes } from '../memory-limit.ts'
import { type ContentReader, Difference, joinContent } from './content.ts'
import { readManifest } from './integrity.ts'

/** `equal`, or why a task was not replayed: it lacks data, exceeded the time limit, or this computer could not run it. */
export type ReplayOutcome = 'equal' | 'missingData' | 'outOfTime' | 'notRunnable'

interface OpenPart {
  readonly line: PartLine
  readonly resources: Manifest['resources']
  readonly module: StoredBytes | undefined
  readonly shared: StoredBytes | undefined
}

interface Prepared {
  readonly bytes: Uint8Array
  readonly memoryBytes: number
}

/** Runs a record's tasks in the sandbox, as its volunteers did. */
export class Replayer {
  readonly #contents: ContentReader
  readonly #executor: () => Promise<Executor>
  readonly #time: Milliseconds
  readonly #signal: AbortSignal
  #part: OpenPart | undefined
  #last: { readonly key: string; readonly prepared: Promise<Prepared> } | undefined

  /** @param time the CPU time that each task may take */
  constructor(
    contents: ContentReader,
    executor: () => Promise<Executor>,
    time: Milliseconds,
    signal: AbortSignal,
  ) {
    this.#contents = contents
    this.#executor = executor
    this.#time = time
    this.#signal = signal
  }

  /** @throws Difference */
  async replay(part: PartLine, task: TaskLine, result: RecordedResult): Promise<ReplayOutcome> {
    if (this.#part?.line !== part) this.#part = await this.#open(part)
    const { resources, module, shared } = this.#part
    const input = joinContent(await this.#contents.open('input', task.input))
    if (!module || !input || (part.shared && !shared)) return 'missingData'
    const key = `${part.module.sha256}/${resources.memoryBytes}`
    if (this.#last?.key !== key) this.#last = { key, prepared: this.#prepare(module, resources.memoryBytes) }
    const prepared = await this.#last.prepared.catch((error: unknown) => {
      if (errorCode(error)?.startsWith('wasm/'))
        throw new Difference('no volunteer can have run this program')
      if (!errorCode(error)?.startsWith('fault/')) throw error
    })
    if (prepared === undefined) return 'notRunnable'

    const executor = await this.#executor()
    const stored = openStoredInput(task.input.sha256, input.size, input.read)
    const fuel = limitFuel(result, resources.fuel)
    const execution = await executor.execute({
      module: prepared.bytes,
      ...toInputFields(isStreamed(executor, input.size) ? stored : await readWholeInput(stored)),
      ...(shared && { shared }),
      limits: {
        fuel,
        memoryBytes: prepared.memoryBytes,
        outputBytes: resources.outputBytes,
        wallTime: this.#time,
      },
      compiled: 'not-kept',
      series: 'replay',
      reserveOutput: () => undefined,
      outputSpool: hashAndDiscard,
    })
    using _listener = addAbortListener(
      this.#signal,
      () => void execution.kill('cancelled').catch(() => undefined),
    )
    const outcome = await execution.outcome
    this.#signal.throwIfAborted()
    if (outcome.kind !== 'completed')
      return outcome.kind === 'fault' && outcome.code === 'fault/wall-time' ? 'outOfTime' : 'notRunnable'
    compare(result, { ...outcome.result, output: digestOfOutput(outcome.spooled ?? outcome.result.output) })
    return 'equal'
  }

  async #open(line: PartLine): Promise<OpenPart> {
    const module = joinContent(await this.#contents.open('module', line.module))
    const shared = line.shared && joinContent(await this.#contents.open('shared', line.shared))
    return { line, resources: readManifest(line).manifest.resources, module, shared }
  }

  async #prepare(module: StoredBytes, statedBytes: number): Promise<Prepared> {
    const bytes = await module.read(0, module.size)
    const memoryBytes = allowedMemoryBytes(bytes, statedBytes)
    const instrumented = await instrumentInThread(
      bytes,
      { abi: 'askee', maxMemoryBytes: memoryBytes },
      this.#signal,
    )
    return { bytes: instrumented.bytes, memoryBytes }
  }
}

/**
 * A task that goes far beyond its stated fuel differs already, so it is stopped there. After a trap, the stated fuel may be too
 * low. The limit rises in large steps, because only tasks with equal limits share a process.
 */
function limitFuel({ trap, fuel }: RecordedResult, allowed: Fuel): Fuel {
  let limit = 1n << 28n
  while (limit <= BigInt(fuel)) limit <<= 4n
  return trap === null && limit < allowed ? (limit as Fuel) : allowed
}

function compare(
  stated: RecordedResult,
  actual: { output: Digest; trap: string | null; fuel: bigint },
): void {
  if (actual.trap !== stated.trap) throw new Difference('its replay ends in another way')
  if (actual.output !== stated.output.sha256) throw new Difference('its replay gives another result')
  if (String(actual.fuel) !== stated.fuel) throw new Difference('its replay does another amount of work')
}
