/**
 * The worker of instrument-in-thread.ts. It instruments one module and posts one reply. Any error other than an
 * admission error crashes it.
 */
import { parentPort, workerData } from 'node:worker_threads'
import { isAdmissionError } from '../errors.ts'
import { instrument } from '../pass.ts'
import type { InstrumentationReply, InstrumentationRequest } from './messages.ts'

const { bytes, options } = workerData as InstrumentationRequest
let answer: InstrumentationReply
const handOver: ArrayBuffer[] = []
try {
  const instrumented = instrument(bytes, options)
  handOver.push(instrumented.bytes.buffer as ArrayBuffer)
  answer = { kind: 'instrumented', instrumented }
} catch (error) {
  if (!isAdmissionError(error)) throw error
  const { code, message, details } = error
  answer = { kind: 'refused', code, message, details }
}
parentPort?.postMessage(answer, handOver)
