import { utf8 } from '@askee/core'
import { instrument, surveyModule } from '@askee/wasm'
import { type Code, get, i32, ModuleBuilder, runInV8, type } from '@askee/wasm/testing'
import { describe, expect, it } from 'vitest'
import { decodeProgramOutput, encodeProgramInput, type PrepareOptions, prepareTask } from '../src/index.ts'

const MEMORY = { memoryBytes: 4 * 65_536 }
const WASI = 'wasi_snapshot_preview1'

const refusal = (bytes: Uint8Array): Promise<{ code: string; message: string }> =>
  prepareTask(bytes, MEMORY).then(
    () => ({ code: 'admitted', message: '' }),
    (error) => error,
  )

/** Builds a WASI program whose start function runs the code that `change` returns. */
function program(change: (builder: ModuleBuilder) => Code): Uint8Array {
  const builder = new ModuleBuilder()
  const code = change(builder)
  builder.memory(1, null).exportMemory()
  return builder.exportFunction('_start', builder.func([], [], [type.i32], code)).bytes()
}

async function run(bytes: Uint8Array, options: Partial<PrepareOptions> = {}, input: Uint8Array = utf8('')) {
  const { module } = await prepareTask(bytes, { ...MEMORY, ...options })
  return runInV8(instrument(module, { maxMemoryBytes: MEMORY.memoryBytes }).bytes, { input })
}

describe('prepareTask', () => {
  it('WSM-2 sets the requested memory maximum if the module declares none, deterministically', async () => {
    const builder = new ModuleBuilder().memory(1, null).exportMemory()
    const bytes = builder.exportFunction('run', builder.func([], [], [], [])).bytes()
    const { module, admission, kind } = await prepareTask(bytes, MEMORY)
    expect([kind, admission.memory]).toEqual(['task', { min: 1, max: 4 }])
    expect(instrument(module).admission.memory).toEqual({ min: 1, max: 4 })
    expect((await prepareTask(bytes, MEMORY)).module).toEqual(module)
    // A module that declares a maximum is left unchanged.
    expect((await prepareTask(module, { memoryBytes: 9 * 65_536 })).module).toEqual(module)
  })

  it('WSM-2 allows recursion 10,000 deep when a deep stack is requested', async () => {
    const builder = new ModuleBuilder().memory(1, 1).exportMemory()
    const depth = builder.func(
      [type.i32],
      [type.i32],
      [],
      [get(0), 0x04, type.i32, get(0), i32(1), 0x6b, 0x10, 0, i32(1), 0x6a, 0x05, i32(0), 0x0b],
    )
    const bytes = builder
      .exportFunction('run', builder.func([], [], [], [i32(10_000), 0x10, depth, 0x1a]))
      .bytes()
    expect((await run(bytes)).trap).toBe('stack-overflow')
    expect((await run(bytes, { stack: 'deep' })).trap).toBeNull()
    const { module } = await prepareTask(bytes, { ...MEMORY, stack: 'deep' })
    expect((await prepareTask(module, { ...MEMORY, stack: 'deep' })).module).toEqual(module)
  })

  it("WSM-2 makes memory.grow trap only if the node refuses memory that the module's declared maximum allows", async () => {
    const growing = (pages: number) =>
      program((builder) => {
        builder.importFunction(WASI, 'sched_yield', [], [type.i32])
        return [i32(pages), 0x40, 0, 0x1a]
      })
    // These run with four pages.
    const prepared = { memoryBytes: 16 * 65_536 }
    expect((await run(growing(1), prepared)).trap).toBeNull()
    expect((await run(growing(8), prepared)).trap).toBe('integer-overflow')
    expect((await run(growing(99), prepared)).trap).toBeNull()
    expect((await run(growing(8))).trap).toBeNull()
    const { module } = await prepareTask(growing(1), prepared)
    expect(surveyModule(module).exports).toContain('memory_guard_16')
  })

  it('WSM-2 reports all problems at once, with build advice', async () => {
    const component = Uint8Array.of(0, 0x61, 0x73, 0x6d, 0x0d, 0, 1, 0)
    expect((await refusal(component)).message).toMatch(/component.*WASI 0\.1.*clang --target=wasm32-wasi/s)
    const threads = new ModuleBuilder()
    threads.importRaw('env', 'memory', [2, 3, 1, 2])
    threads.importFunction('env', 'sqlite3_open', [], [])
    threads.importFunction('gojs', 'runtime.wasmExit', [type.i32], [])
    const { code, message } = await refusal(threads.bytes())
    expect(code).toBe('wasm/threads')
    expect(message).toContain('built for threads')
    expect(message).toContain('not defined. Link the library that has them (it imports env.sqlite3_open)')
    expect(message).toContain('GOOS=wasip1')
    const large = new ModuleBuilder().memory(9, null).exportMemory()
    const wide = large.exportFunction('run', large.func([], [], [], [])).bytes()
    expect((await refusal(wide)).message).toMatch(/starts with 1 MiB.*--memory-mb 2\./)
    expect((await refusal(program(() => []))).message).toContain('imports nothing from WASI')
  })

  const MIB = 1_048_576
  it.for([
    ['is moved', 100_000, 64 * MIB, 8 * MIB],
    ['lies above large static variables', 9 * MIB, 64 * MIB, 8 * MIB],
    ['has no room to move', 200_000, MIB, 65_536],
  ] as const)('WSM-2 traps before a stack that %s overwrites data', async ([, top, memoryBytes, size]) => {
    const trapOf = async (frame: number) => {
      const builder = new ModuleBuilder()
      builder.importFunction(WASI, 'proc_exit', [type.i32], [])
      builder.memory(Math.ceil(top / 65_536), null).exportMemory()
      builder.data(1024, [7]).global(type.i32, 'mutable', i32(top))
      const start = builder.func([], [], [type.i32], [0x23, 0, i32(frame), 0x6b, 0x22, 0, 0x24, 0])
      const { module } = await prepareTask(builder.exportFunction('_start', start).bytes(), { memoryBytes })
      return runInV8(instrument(module, { maxMemoryBytes: memoryBytes }).bytes, {}).trap
    }
    expect([await trapOf(size - 256), await trapOf(size)]).toEqual([null, 'memory-out-of-bounds'])
  })

  it('WSM-2 does not blame a refused program for an import that the adapter supplies', async () => {
    const importing = (...modules: string[]) =>
      program((builder) => {
        for (const module of modules)
          builder.importFunction(module, module === WASI ? 'fd_teleport' : 'call', [], [type.i32])
        return []
      })
    expect((await refusal(importing(WASI, 'host'))).message).not.toContain('host.call')
    expect((await refusal(importing(WASI, 'host', 'other'))).message).toContain('(it imports other.call)')
    expect((await refusal(importing('host'))).message).toContain('(it imports host.call)')
  })

  it('WSM-2 rejects an unknown WASI function by name', async () => {
    const unknown = program((builder) => {
      builder.importFunction(WASI, 'fd_teleport', [type.i32], [type.i32])
      return []
    })
    expect(await refusal(unknown)).toMatchObject({
      code: 'wasm/unknown-import',
      message: expect.stringContaining('fd_teleport'),
    })
  })
})

describe('the adapter', () => {
  /** Builds a program that calls `proc_exit(code)` in a nested function, followed by an output write that must never run. */
  const exiting = (code: number): Uint8Array =>
    program((builder) => {
      const exit = builder.importFunction(WASI, 'proc_exit', [type.i32], [])
      const write = builder.importFunction('askee', 'output_write', [type.i32, type.i32], [])
      const inner = builder.func(
        [],
        [type.i32, type.f64],
        [],
        [
          [i32(0), i32(2), 0x10, write],
          [i32(code), 0x10, exit],
          [i32(0), i32(1), 0x10, write],
          [i32(1), 0x44, new Array<number>(8).fill(0)],
        ],
      )
      return [0x10, inner, 0x1a, 0x1a, i32(0), i32(1), 0x10, write]
    })

  it('WSM-6 ends a program at proc_exit without a trap', async () => {
    expect(await run(exiting(0))).toMatchObject({ trap: null, output: new Uint8Array(2) })
  })

  it('WSM-6 turns a nonzero exit code into a trap when the input format is `plain`', async () => {
    expect(await run(exiting(3))).toMatchObject({ trap: 'unreachable', output: new Uint8Array(2) })
    const input = encodeProgramInput({ args: ['x'], seed: new Uint8Array(8) })
    const silent = program((builder) => {
      const exit = builder.importFunction(WASI, 'proc_exit', [type.i32], [])
      return [i32(-3), 0x10, exit]
    })
    const { trap, output } = await run(silent, { input: 'described' }, input)
    expect([trap, decodeProgramOutput(output).exitCode]).toEqual([null, -3])
  })

  it('WSM-6 keeps its own memory pages invisible to a program that grows its memory', async () => {
    // Memory grows by a page between two reads of standard input, which needs the memory of the adapter.
    const bytes = program((builder) => {
      const read = builder.importFunction(WASI, 'fd_read', new Array<number>(4).fill(type.i32), [type.i32])
      const write = builder.importFunction('askee', 'output_write', [type.i32, type.i32], [])
      const readTo = (address: number): Code => [
        [i32(0), i32(address), 0x36, 2, 0],
        [i32(4), i32(3), 0x36, 2, 0],
        [i32(0), i32(0), i32(1), i32(8), 0x10, read, 0x1a],
        [i32(address), i32(3), 0x10, write],
      ]
      const size: Code = [i32(16), 0x3f, 0, 0x36, 2, 0, i32(16), i32(1), 0x10, write]
      const grow = (pages: number): Code => [
        i32(16),
        i32(pages),
        0x40,
        0,
        0x36,
        2,
        0,
        i32(16),
        i32(1),
        0x10,
        write,
      ]
      const first = [i32(65_536), i32(3), 0x10, write]
      return [size, readTo(100), grow(1), size, first, readTo(65_600), grow(1), grow(1), size, get(0), 0x1a]
    })
    const { trap, output } = await run(bytes, {}, utf8('abcdef'))
    expect(trap).toBeNull()
    const text = Buffer.from(output).toString('latin1')
    // Of four pages the adapter has one: the program can have three.
    expect(text).toBe('\x01abc\x01\x02\0\0\0def\x02\xff\x03')
  })

  it('WSM-6 provides deterministic random numbers and clocks', async () => {
    const bytes = program((builder) => {
      const random = builder.importFunction(WASI, 'random_get', [type.i32, type.i32], [type.i32])
      const parameters = [type.i32, type.i64, type.i32]
      const time = builder.importFunction(WASI, 'clock_time_get', parameters, [type.i32])
      const write = builder.importFunction('askee', 'output_write', [type.i32, type.i32], [])
      const look = [i32(0), 0x42, 0, i32(16), 0x10, time, 0x1a]
      return [i32(0), i32(16), 0x10, random, 0x1a, look, i32(0), i32(24), 0x10, write]
    })
    const [one, same, other] = await Promise.all(['a', 'a', 'b'].map((text) => run(bytes, {}, utf8(text))))
    expect(one?.output).toEqual(same?.output)
    expect(one?.output.slice(0, 16)).not.toEqual(other?.output.slice(0, 16))
    expect(Buffer.from(one?.output ?? []).readBigUInt64LE(16)).toBe(946_684_800_000_001_000n)
  })
})

describe('input and output of programs', () => {
  const fileNamed = (name: Uint8Array): Uint8Array =>
    Uint8Array.of(3, 4 + name.length, 0, 0, 0, name.length, 0, 0, 0, ...name)

  it('WSM-6 rejects input and output paths that lead outside the working directory', () => {
    const seed = new Uint8Array(8)
    for (const path of ['../a', 'a/../b', '/a', 'a//b', '.', '']) {
      const files = [{ path, bytes: new Uint8Array() }]
      expect(() => encodeProgramInput({ args: [], files, seed })).toThrow('inside of the program')
      expect(() => decodeProgramOutput(fileNamed(utf8(path)))).toThrow(
        expect.objectContaining({ code: 'wasi/output' }),
      )
    }
    const files = [{ path: 'a\\b', bytes: new Uint8Array() }]
    expect(() => encodeProgramInput({ args: [], files, seed })).toThrow('inside of the program')
  })

  it('WSM-6 decodes output files whose names are arbitrary bytes', () => {
    const names = [utf8('..\\größe'), Buffer.from('gr\xf6\xdfe\\', 'latin1')]
    const paths = names.map((name) => decodeProgramOutput(fileNamed(name)).files[0]?.path)
    expect(paths).toEqual(['..%5Cgröße', 'gr%F6%DFe%5C'])
  })

  it('WSM-6 distinguishes malformed output from output that was cut short by a trap', () => {
    const cut = Uint8Array.of(1, 2, 0, 0, 0, 65, 66, 2, 9, 0, 0, 0, 67)
    const { stdout, stderr, exitCode } = decodeProgramOutput(cut)
    expect([Buffer.from(stdout).toString(), Buffer.from(stderr).toString(), exitCode]).toEqual([
      'AB',
      'C',
      null,
    ])
    expect(() => decodeProgramOutput(Uint8Array.of(9, 0, 0, 0, 0))).toThrow('something else')
  })
})
