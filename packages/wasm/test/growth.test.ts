import { expect, it } from 'vitest'
import { ByteWriter } from '../src/binary/writer.ts'
import { ADMISSION_LIMITS, checkAdmissible, instrumentInThread } from '../src/index.ts'

const ROOTS_BYTES = 2 * 380_000

/** Builds a valid module with `bodies` functions. Instrumentation grows each function to about 6 MiB. */
function growing(bodies: number): Uint8Array {
  const code = new Uint8Array(ROOTS_BYTES).fill(0x91)
  for (let at = 1; at < code.length; at += 2) code[at] = 0x8c
  const out = new ByteWriter().bytes([0, 0x61, 0x73, 0x6d, 1, 0, 0, 0])
  const section = (id: number, write: (content: ByteWriter) => ByteWriter): unknown =>
    out.section(id, write(new ByteWriter()).view())
  section(1, (content) => content.bytes([1, 0x60, 0, 0]))
  section(3, (content) => content.bytes([bodies, ...new Array<number>(bodies).fill(0)]))
  section(5, (content) => content.bytes([1, 1, 1, 1]))
  section(7, (content) => content.u8(2).name('memory').bytes([2, 0]).name('run').bytes([0, 0]))
  section(10, (content) => {
    content.u32(bodies)
    for (let index = 0; index < bodies; index++) {
      content
        .u32(code.length + 8)
        .bytes([0, 0x43, 0, 0, 0, 0])
        .bytes(code)
        .bytes([0x1a, 0x0b])
    }
    return content
  })
  return out.view().slice()
}

it('WSM-2 `instrument` and `check` enforce the same limit on the instrumented size', async () => {
  // Use a worker thread, because the code runs several times slower after Vitest's transform.
  const grown = (await instrumentInThread(growing(8))).bytes.byteLength
  expect(grown).toBeLessThanOrEqual(ADMISSION_LIMITS.instrumentedBytes)
  expect(grown).toBeGreaterThan(ADMISSION_LIMITS.instrumentedBytes * 0.9)
  await expect(instrumentInThread(growing(9))).rejects.toMatchObject({
    code: 'wasm/too-large',
    message: expect.stringContaining('grows to more than'),
  })
  expect(() => checkAdmissible(growing(9))).toThrow(expect.objectContaining({ code: 'wasm/too-large' }))
})
