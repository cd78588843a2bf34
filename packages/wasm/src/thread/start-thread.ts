import { Worker } from 'node:worker_threads'
import type { WasmError } from '../errors.ts'
import type { InstrumentationOptions, InstrumentedParts } from '../pass.ts'

/** The worker's reply. Errors lose their class between threads, so an admission error is sent as its fields. */
export type InstrumentationReply<Result = InstrumentedParts> =
  Result | Pick<WasmError, 'code' | 'message' | 'details'>

export interface RunningPass {
  /** Rejects if the thread or process fails. */
  readonly reply: Promise<InstrumentationReply>
  stop(): Promise<unknown>
}

/** Heap limits of the worker. No admissible module needs half of them. `ADMISSION_LIMITS` bounds the byte buffers. */
const RESOURCES = { maxOldGenerationSizeMb: 512, maxYoungGenerationSizeMb: 64, stackSizeMb: 4 } as const

/** Instruments a module in a worker thread, to which `bytes` is transferred. */
export function startThread(bytes: Uint8Array<ArrayBuffer>, options: InstrumentationOptions): RunningPass {
  const thread = new Worker(new URL('./main.ts', import.meta.url), {
    workerData: { bytes, options },
    transferList: [bytes.buffer],
    resourceLimits: RESOURCES,
    execArgv: [],
    env: {},
  })
  const reply = new Promise<InstrumentationReply>((resolve, reject) => {
    thread.once('message', resolve)
    thread.once('error', reject)
    thread.once('exit', (code) => reject(new Error(`it ended with code ${code} and no answer`)))
  })
  return { reply, stop: () => thread.terminate() }
}
