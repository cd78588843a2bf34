import { spawn } from 'node:child_process'
import { channel } from 'node:diagnostics_channel'
import { fileURLToPath } from 'node:url'
import type { InstrumentationOptions, InstrumentedParts } from '../pass.ts'
import type { InstrumentationReply, RunningPass } from './start-thread.ts'

/** The same limit as for a thread. By default the heap may grow to four times its live size. */
const HEAP_FLAGS = ['--max-old-space-size=512', '--max-semi-space-size=4', '--heap-growing-percent=25']
/** Fires when a process has read its module, so that the parent can collect its own copy. */
const handovers = channel('askee:module-handover')

/** Instruments a module in a process of the lowest priority. The caller's memory grows only by the result. */
export function startProcess(bytes: Uint8Array, options: InstrumentationOptions): RunningPass {
  const program = fileURLToPath(new URL('./process.ts', import.meta.url))
  const child = spawn(
    process.execPath,
    [...HEAP_FLAGS, '--disable-sigusr1', program, String(bytes.byteLength), JSON.stringify(options)],
    {
      // glibc would otherwise raise this threshold, and then keep freed buffers.
      env: { MALLOC_MMAP_THRESHOLD_: '1048576' },
      stdio: ['pipe', 'pipe', 'ignore'],
      windowsHide: true,
    },
  )
  const ended = new Promise<string>((resolve) => {
    child.once('error', ({ message }) => resolve(message))
    child.once('exit', (code, signal) => resolve(`it ended with ${signal ?? `code ${code}`} and no answer`))
  })
  child.stdin.on('error', () => undefined).write(bytes, announceHandover)
  return {
    reply: readReply(child.stdout).then(async (reply) => reply ?? Promise.reject(new Error(await ended))),
    stop() {
      child.kill('SIGKILL')
      return ended
    },
  }
}

function announceHandover(): void {
  handovers.publish(undefined)
}

/** Parses the output of process.ts. Returns undefined if it is incomplete. */
async function readReply(output: AsyncIterable<Buffer>): Promise<InstrumentationReply | undefined> {
  let head = Buffer.alloc(0)
  let reply: InstrumentedParts | undefined
  /** The buffers that are not full yet. */
  let outputs: Uint8Array[] = []
  let filled = 0
  for await (let chunk of output) {
    if (reply === undefined) {
      head = Buffer.concat([head, chunk])
      const end = head.indexOf('\n')
      if (end < 0) continue
      const { lengths, ...fields } = JSON.parse(head.toString('utf8', 0, end))
      if ('code' in fields) return fields
      outputs = lengths.map((length: number) => new Uint8Array(length))
      const [module, record] = outputs
      reply = { ...fields, parts: [module], ...(record && { record: [record] }) } as InstrumentedParts
      chunk = head.subarray(end + 1)
    }
    while (chunk.byteLength > 0) {
      const count = chunk.copy(outputs[0]!, filled)
      chunk = chunk.subarray(count)
      filled += count
      if (filled < outputs[0]!.byteLength) continue
      outputs.shift()
      filled = 0
      if (outputs.length === 0) return reply
    }
  }
  return undefined
}
