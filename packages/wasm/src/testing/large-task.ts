import { ByteWriter } from '../binary/writer.ts'
import { LARGE_MODULE_BYTES } from '../constants.ts'
import { SECTION_ID } from '../module/model.ts'
import { ModuleBuilder } from './builder.ts'

/**
 * Builds a task that is large because of its data, so that its passes are quick.
 * @param options its memory in pages, and the code of `run`
 */
export function buildLargeTask({ min = 300, max = 300, body = [] as number[] } = {}): Uint8Array {
  const builder = new ModuleBuilder().memory(min, max).exportMemory()
  const code = builder.exportFunction('run', builder.func([], [], [], body)).bytes()
  // One active segment at address 0.
  const data = new ByteWriter().bytes([1, 0, 0x41, 0, 0x0b]).sized(new Uint8Array(LARGE_MODULE_BYTES))
  return new ByteWriter().bytes(code).section(SECTION_ID.data, data.view()).view()
}
