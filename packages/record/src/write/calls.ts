import type { CooperativeYield } from '@askee/core'
import { inMemory, TextBuffer } from '../bytes.ts'
import { isFunctionTask, MAX_READ_BYTES } from '../format/plain/batch.ts'
import {
  markUnverified,
  NO_RESULT,
  type PlainCall,
  readExcerpt,
  readPlainCalls,
} from '../format/plain/calls.ts'
import { formatOmitted } from '../format/plain/json.ts'
import { type ContentWriter, preview, type Split, split } from './content.ts'
import { openTaskData, type Part } from './parts.ts'

/** Reads the plain lines of a function's tasks from the agent's data. */
export class CallReader {
  readonly #files: ContentWriter
  readonly #turn: CooperativeYield

  constructor(files: ContentWriter, turn: CooperativeYield) {
    this.#files = files
    this.#turn = turn
  }

  /** The lines that a verifier derives from the task's data, or reads from its excerpt. */
  async *derive(part: Part, task: number, isPublished: boolean): AsyncGenerator<PlainCall> {
    if (isPublished) return yield* this.#read(part, task)
    const text = await this.formatExcerpt(part, task)
    yield* await readExcerpt(preview(text && (await splitText(text))))
  }

  /** Returns undefined unless the task is a function's. */
  async formatExcerpt(part: Part, task: number): Promise<Buffer | undefined> {
    const text = new TextBuffer()
    const gap = formatOmitted('too large')
    const outcome = part.evidence.task(task).result === null ? NO_RESULT : `"value":${gap}`
    for await (const { position, json } of this.#read(part, task)) {
      // Half of the limit remains for the short lines.
      const isTooLarge = text.size + Buffer.byteLength(json) > MAX_READ_BYTES / 2
      text.append(
        `${markUnverified(isTooLarge ? `{"position":${position},"item":${gap},${outcome}}` : json)}\n`,
      )
    }
    return text.size > 0 ? Buffer.concat(text.chunks()) : undefined
  }

  async *#read(part: Part, task: number): AsyncGenerator<PlainCall> {
    const data = await openTaskData(part, task, 'input')
    const input = preview(data, !data?.layout.files.some((file) => this.#files.isLeftOut('input', file)))
    if (data !== undefined && !isFunctionTask(input, undefined)) return
    const output = preview(await openTaskData(part, task, 'output'))
    const line = { name: part.nameOf(task) as string, result: part.evidence.task(task).result ?? undefined }
    for (const call of await readPlainCalls(line, input, output)) {
      yield call
      await this.#turn.pause()
    }
  }
}

/** An excerpt is stored like an output without a frame. */
export function splitText(text: Buffer): Promise<Split> {
  return split('output', inMemory(text), false)
}
