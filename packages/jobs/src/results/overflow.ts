/** Recognizes a task that stopped because an integer exceeded the 32 bits that it has only in a task. */
import { escapeTerminalText } from '@askee/core/text'
import type { TaskOutcome } from './outputs.ts'

export interface Overflow {
  /** What happened, and where. */
  readonly cause: string
  readonly advice: string
}

const TAIL_BYTES = 4096
/** The message of a program from `askee cc`, as packages/toolchain/src/checks writes it. */
const C_MESSAGE = /askee: (.{1,500})\. In a task, .*-fno-long-checks\.\n$/
const RUST_MESSAGE = /panicked at (.{1,500}):\n(attempt to [\w ]+ with overflow)\n/

export function findOverflow({ trap, output: { stderr } }: TaskOutcome): Overflow | undefined {
  if (trap !== 'unreachable') return undefined
  const text = Buffer.from(stderr.subarray(-TAIL_BYTES)).toString()
  const [, cause] = C_MESSAGE.exec(text) ?? []
  if (cause !== undefined)
    return {
      cause: escapeTerminalText(cause),
      advice:
        'The task stopped because long has 32 bits in a task. Use int64_t, or see askee help researchers/compiling#when-a-long-overflows',
    }
  const [, place, attempt] = RUST_MESSAGE.exec(text) ?? []
  if (place === undefined) return undefined
  return {
    cause: escapeTerminalText(`${attempt} at ${place}`),
    advice:
      'An integer overflowed. In a task, usize and isize have 32 bits: use u64 or i64. To wrap on purpose, use a method such as wrapping_add.',
  }
}
