import { type Digest, digestOf } from '@askee/core'
import type { ExecutionRequest, SpooledInput } from './executor.ts'

/** A task's input, in memory or on disk. */
export type ExecutionInput = Uint8Array | SpooledInput

export type InputFields = Pick<ExecutionRequest, 'input' | 'spooledInput'>

export function toInputFields(input: ExecutionInput): InputFields {
  return 'read' in input ? { input: new Uint8Array(), spooledInput: input } : { input }
}

export function inputOf({ input, spooledInput }: InputFields): ExecutionInput {
  return spooledInput ?? input
}

export function digestOfInput(input: ExecutionInput): Digest {
  return 'read' in input ? input.digest : digestOf(input)
}

/** Reads a spooled input, and throws unless it has its stated length. Otherwise the runner would misread the next frame. */
export async function* readSpooledInput(input: SpooledInput): AsyncGenerator<Uint8Array> {
  let length = 0
  for await (const part of input.read()) {
    length += part.byteLength
    if (length > input.byteLength) break
    yield part
  }
  if (length !== input.byteLength)
    throw new Error(`expected an input of ${input.byteLength} bytes, received ${length}`)
}
