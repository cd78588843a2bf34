import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import type { Milliseconds, Timers } from '@askee/core'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { ByteWriter } from '../src/binary/writer.ts'
import {
  ADMISSION_LIMITS,
  checkAdmissible,
  instrument,
  instrumentInThread,
  LARGE_MODULE_BYTES,
  type WasmError,
} from '../src/index.ts'
import { i32, ModuleBuilder } from '../src/testing/index.ts'
import { buildTaskWithBody } from './support/bodies.ts'

/** Builds a task with about `bytes` bytes of code. */
function large(bytes: number, last: readonly number[] = []): Uint8Array {
  const code: number[] = []
  while (code.length < 100_000) code.push(...i32(1), 0x1a)
  const builder = new ModuleBuilder().memory(1, 3).exportMemory()
  for (let size = code.length; size < bytes; size += code.length) builder.func([], [], [], code)
  return builder.exportFunction('run', builder.func([], [], [], [code, last])).bytes()
}

const MODULE = large(1_000_000)

describe('instrumentInThread', () => {
  it.each([
    ['small', buildTaskWithBody([])],
    ['large', MODULE],
  ])(
    'WSM-3 gives the same output as instrument for a %s module, leaving the input intact',
    async (_size, module) => {
      const before = module.slice()
      const expected = instrument(module, { maxMemoryBytes: 2 << 16 })
      expect(await instrumentInThread(module, { maxMemoryBytes: 2 << 16 })).toEqual(expected)
      expect(Buffer.compare(module, before)).toBe(0)
    },
  )

  it.each([
    ['a large module', large(1_000_000, [0xfe, 0x03, 0x00])],
    ['a small module', buildTaskWithBody([0xfe, 0x03, 0x00])],
    ['too many bytes', new Uint8Array(ADMISSION_LIMITS.moduleBytes + 1)],
  ])('WSM-2 rejects %s with the same error as instrument', async (_name, module) => {
    const expected = await instrumentInThread(module).catch((error: unknown) => error as WasmError)
    expect(() => checkAdmissible(module)).toThrow(expected as WasmError)
    const { name, code, details } = expected as WasmError
    expect([name, code.startsWith('wasm/'), Number.isInteger(details.offset)]).toEqual([
      'AskeeError',
      true,
      true,
    ])
  })

  it.each([false, true])(
    'CMP-21 gives the same output in a process, and announces the handover (checkpoints: %s)',
    async (checkpoints) => {
      const padding = new ByteWriter().name('padding').bytes(new Uint8Array(LARGE_MODULE_BYTES))
      const module = new ByteWriter().bytes(large(400_000)).section(0, padding.view()).view()
      const onHandover = vi.fn()
      subscribe('askee:module-handover', onHandover)
      onTestFinished(() => void unsubscribe('askee:module-handover', onHandover))
      const { bytes } = await instrumentInThread(module, { checkpoints })
      expect(Buffer.compare(bytes, instrument(module, { checkpoints }).bytes)).toBe(0)
      expect(onHandover).toHaveBeenCalledOnce()
    },
  )

  it('WSM-2 does not block the event loop', async () => {
    let turns = 0
    const beat = setInterval(() => turns++, 5)
    try {
      await instrumentInThread(large(2_000_000))
    } finally {
      clearInterval(beat)
    }
    expect(turns).toBeGreaterThan(5)
  })

  it('WSM-2 reports a timeout as a node fault', async () => {
    let fire = (): void => {}
    let cancelled = 0
    const after: Timers['after'] = (_delay, callback) => {
      fire = callback
      return () => cancelled++
    }
    const timers = { after } as Timers
    const running = instrumentInThread(MODULE, { timers, timeLimit: 7 as Milliseconds })
    fire()
    await expect(running).rejects.toMatchObject({ code: 'fault/pass-time' })
    expect(cancelled).toBe(1)
  })

  it('WSM-2 can be aborted before and during the work', async () => {
    const reason = new Error('not any more')
    await expect(instrumentInThread(buildTaskWithBody([]), {}, AbortSignal.abort(reason))).rejects.toBe(
      reason,
    )
    const controller = new AbortController()
    const running = instrumentInThread(MODULE, {}, controller.signal)
    controller.abort(reason)
    await expect(running).rejects.toBe(reason)
  })

  it('WSM-2 stays within its heap limit for a module with millions of table elements', async () => {
    const out = new ByteWriter().bytes([0, 0x61, 0x73, 0x6d, 1, 0, 0, 0])
    out.bytes([1, 4, 1, 0x60, 0, 0, 3, 2, 1, 0, 4, 4, 1, 0x70, 0, 1, 5, 4, 1, 1, 1, 1])
    out.section(7, new ByteWriter().u8(2).name('memory').bytes([2, 0]).name('run').bytes([0, 0]).view())
    const segments = new ByteWriter().u32(16)
    const zeros = new Uint8Array(ADMISSION_LIMITS.elementItems)
    for (let index = 0; index < 16; index++)
      segments.bytes([1, 0]).u32(ADMISSION_LIMITS.elementItems).bytes(zeros)
    out.section(9, segments.view()).bytes([10, 4, 1, 2, 0, 0x0b])
    const { admission } = await instrumentInThread(out.view().slice())
    expect(admission.entry).toBe('run')
  })
})
