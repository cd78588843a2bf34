/**
 * The worker of instrument-in-thread.ts. It instruments one module and posts one reply. Any error other than an
 * admission error crashes it.
 */
import { parentPort, workerData } from 'node:worker_threads'
import { isAdmissionError } from '../errors.ts'
import { type InstrumentationOptions, instrumentInParts } from '../pass.ts'
import type { InstrumentationReply } from './start-thread.ts'

const { bytes, options } = workerData as { bytes: Uint8Array; options: InstrumentationOptions }
try {
  const result = instrumentInParts(bytes, options)
  const buffers = new Set(result.parts.map(({ buffer }) => buffer as ArrayBuffer))
  parentPort?.postMessage(result satisfies InstrumentationReply, [...buffers])
} catch (error) {
  if (!isAdmissionError(error)) throw error
  const { code, message, details } = error
  parentPort?.postMessage({ code, message, details } satisfies InstrumentationReply)
}
