import { spawnSync } from 'node:child_process'
import { mkdir, mkdtemp, readdir, readFile, rm, stat, truncate, utimes, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { digestOf } from '@askee/core'
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest'
import {
  createNativeExecutor,
  type Executor,
  locateNativeBinaries,
  type NativeExecutorInit,
} from '../src/index.ts'
import { CompiledModuleCache, compiledModuleId } from '../src/native/compiled-cache.ts'
import {
  buildExecutionRequest,
  buildInstrumentedTask,
  buildManuallyMeteredTask,
  buildTaskFromInstructions,
  executeToOutcome,
  formatOutcome,
} from '../src/testing/index.ts'
import { testComponents } from './quiet-logger.ts'
import { compiledFileName, decryptCacheFile, encryptCacheFile } from './support/compiled-file.ts'
import { measureCpuShare } from './support/cpu-share.ts'
import { raiseSandboxPriority } from './support/sandbox-priority.ts'

const binaries = locateNativeBinaries()
const KEY = new Uint8Array(32).fill(7)
let folder = ''
let executor: Executor | undefined

async function started(init: Partial<NativeExecutorInit> = {}): Promise<Executor> {
  if ('missing' in binaries) throw new Error(binaries.missing)
  executor = createNativeExecutor(testComponents, { binaries, spares: 0, ...init })
  await executor.start()
  return executor
}

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'askee-cache-'))
})
afterEach(() => executor?.stop())
afterAll(raiseSandboxPriority())
afterAll(() => rm(folder, { recursive: true, force: true }))

describe.skipIf('missing' in binaries)('the native executor with a real warden', () => {
  it('GOV-7 enforces the CPU limit of a task', async () => {
    const own = await started()
    const module = await buildManuallyMeteredTask('(loop $again (br $again))')
    const limits = { wallTime: 60_000, cpuPercent: 20 }
    const execution = await own.execute(buildExecutionRequest(module, { limits }))
    expect(await measureCpuShare(execution)).toBeLessThan(0.3)
    await execution.kill('test over')
    for (const cpuPercent of [0, 101, 2.5]) {
      await expect(
        own.execute(buildExecutionRequest(module, { limits: { cpuPercent } })),
      ).rejects.toMatchObject({
        code: 'sandbox/limits',
      })
    }
  })

  it('GOV-7 enforces the process memory limit on engine and task together', async () => {
    const own = await started()
    const pages: [number, number] = [3072, 3072]
    // 192 MiB, all of it touched.
    const body = '(func (export "run") (memory.fill (i32.const 0) (i32.const 1) (i32.const 201326592)))'
    const module = await buildInstrumentedTask({ pages, body })
    const limits = { memoryBytes: 3072 * 65_536, fuel: 10_000_000_000n as never, wallTime: 60_000 }
    const narrow = { ...limits, processBytes: 96 * 1024 * 1024 }
    expect(formatOutcome(await executeToOutcome(own, module, { limits: narrow }))).toMatch(
      /^fault\/(host-memory|start|engine)/,
    )
    expect(formatOutcome(await executeToOutcome(own, module, { limits }))).toMatch(/^ null/)
    const wide = { ...limits, processBytes: 512 * 1024 * 1024 }
    expect(formatOutcome(await executeToOutcome(own, module, { limits: wide }))).toMatch(/^ null/)
  })

  it('SBX-3 reports which layers are enforced and which are missing', async () => {
    const { tier, layers, report, engineVersion } = (await started()).describe()
    const enforced = report?.filter((layer) => layer.state === 'enforced').map(({ name }) => name)
    expect(enforced).toContain(process.platform === 'linux' ? 'no-new-privileges' : 'parent-death')
    expect(layers.length).toBeGreaterThanOrEqual(enforced?.length ?? 0)
    expect(engineVersion).toMatch(/^52\./)
    const isolating: Record<string, string[]> = { darwin: ['sandbox'], win32: ['app-container'] }
    if (tier === 'contained')
      expect(enforced).toEqual(
        expect.arrayContaining(isolating[process.platform] ?? ['seccomp', 'network-namespace']),
      )
  })

  it('SBX-5 delivers an input larger than the send window, even if the task is frozen meanwhile', async () => {
    const own = await started()
    const input = new Uint8Array(5 * 1024 * 1024).map((_, index) => index * 31)
    const module = await buildTaskFromInstructions(`
      (drop (call $input_read (i32.const 0) (i32.const 5242876) (i32.const 4)))
      (i32.store (i32.const 4) (call $input_size))
      (call $output_write (i32.const 0) (i32.const 8))`)
    const execution = await own.execute(buildExecutionRequest(module, { input }))
    await execution.freeze()
    await execution.thaw()
    const tail = Buffer.from(input.subarray(-4)).toString('hex')
    expect(formatOutcome(await execution.outcome)).toMatch(new RegExp(`^${tail}00005000 null \\d+$`))
  })

  it('SBX-5 stays responsive and can kill a frozen task that is not reading its input', async () => {
    const own = await started()
    const module = await buildTaskFromInstructions('(drop (call $input_size))')
    const input = new Uint8Array(5 * 1024 * 1024)
    for (let delay = 0; delay < 30; delay += 3) {
      const execution = await own.execute(
        buildExecutionRequest(module, { input, limits: { wallTime: 30_000 } }),
      )
      // Freeze at a different input offset in each round.
      await new Promise((resolve) => setTimeout(resolve, delay))
      await execution.freeze()
      await execution.usage()
      await execution.kill('test over')
      // The task may have completed before it was frozen.
      expect(['killed', 'completed']).toContain((await execution.outcome).kind)
    }
  })

  it('SBX-4 recompiles a module whose cache file was tampered with', async () => {
    const directory = join(folder, 'compiled')
    const own = await started({ cache: { directory, key: KEY } })
    const module = await buildTaskFromInstructions('(call $output_write (i32.const 0) (i32.const 1))')
    const first = formatOutcome(await executeToOutcome(own, module))
    const [name] = await readdir(directory)
    expect(name).toMatch(/^[0-9a-f]{64}\.compiled$/)
    expect((await stat(directory)).mode & 0o777).toBe(0o700)
    const path = join(directory, name!)
    const good = await readFile(path)
    expect(formatOutcome(await executeToOutcome(own, module))).toBe(first)
    await truncate(path, good.byteLength - 1)
    expect(formatOutcome(await executeToOutcome(own, module))).toBe(first)
    expect((await readFile(path)).byteLength).toBe(good.byteLength)
  })

  it('SBX-3 keeps full containment when the cache directory is a relative path', async () => {
    const directory = join(folder, 'relative')
    const own = await started({ cache: { directory: relative(process.cwd(), directory), key: KEY } })
    await executeToOutcome(
      own,
      await buildTaskFromInstructions('(call $output_write (i32.const 0) (i32.const 2))'),
    )
    expect(await readdir(directory)).toHaveLength(1)
  })

  it('STO-1 encrypts compiled modules as specified in PROTOCOL.md', async () => {
    const directory = join(folder, 'sealed')
    const own = await started({ cache: { directory, key: KEY } })
    const used = vi.spyOn(CompiledModuleCache.prototype, 'used')
    const module = await buildTaskFromInstructions('(call $output_write (i32.const 0) (i32.const 4))')
    await executeToOutcome(own, module)
    const hello = used.mock.lastCall?.[0] as string
    const identity = compiledModuleId(hello, digestOf(module))
    const [name] = await readdir(directory)
    expect(name).toBe(compiledFileName(KEY, identity))
    expect(name).not.toContain(identity.toString('hex'))
    const file = await readFile(join(directory, name!))
    const compiled = decryptCacheFile(KEY, identity, file)
    // Machine code as wasmtime keeps it: an ELF file with sections of that name.
    expect(compiled?.subarray(1, 4).toString()).toBe('ELF')
    expect(compiled?.includes('wasmtime')).toBe(true)
    for (const clear of ['\x7fELF', 'wasmtime', compiled!.subarray(64, 96)])
      expect(file.includes(clear)).toBe(false)
    expect(encryptCacheFile(KEY, identity, compiled!).equals(file)).toBe(true)
    expect(decryptCacheFile(KEY, compiledModuleId(hello, digestOf(compiled!)), file)).toBeUndefined()
  })

  it('CON-5 forget() deletes the compiled code and temporary files of one module, and of no other', async () => {
    const directory = join(folder, 'forgotten')
    const own = await started({ cache: { directory, key: KEY } })
    const module = await buildTaskFromInstructions('(call $output_write (i32.const 0) (i32.const 3))')
    await executeToOutcome(own, module)
    const [name] = await readdir(directory)
    const strange = `${'a'.repeat(64)}.compiled`
    for (const other of [name!.replace('compiled', '77.draft'), strange])
      await writeFile(join(directory, other), '')
    await own.forget?.(digestOf(module))
    expect(await readdir(directory)).toEqual([strange])
  })

  it('CON-2 caches compiled code only if the request allows it, and reports the disk space used', async () => {
    const directory = join(folder, 'counted')
    const own = await started({ cache: { directory, key: KEY } })
    const module = await buildTaskFromInstructions('(call $output_write (i32.const 0) (i32.const 5))')
    const digest = digestOf(module)
    const first = formatOutcome(await executeToOutcome(own, module, { compiled: 'not-kept' }))
    expect(await readdir(directory)).toEqual([])
    expect(await own.keptBytes?.(digest)).toBe(0)
    expect(formatOutcome(await executeToOutcome(own, module))).toBe(first)
    const [name] = await readdir(directory)
    const { size } = await stat(join(directory, name!))
    const kept = (await own.keptBytes?.(digest)) ?? 0
    expect(kept).toBeGreaterThanOrEqual(size)
    expect(kept).toBeLessThan(size + 4096)
    expect(kept).toBeLessThanOrEqual(own.mostKeptBytes?.() ?? 0)
    await own.forget?.(digest)
    expect(await own.keptBytes?.(digest)).toBe(0)
    await own.stop()
    expect((await started()).mostKeptBytes?.()).toBe(0)
  })

  it('SBX-5 marks the cache file of a module as recently used when the module runs again', async () => {
    const directory = join(folder, 'noted')
    const own = await started({ cache: { directory, key: KEY } })
    const module = await buildTaskFromInstructions('(call $output_write (i32.const 0) (i32.const 2))')
    await executeToOutcome(own, module)
    const path = join(directory, (await readdir(directory))[0]!)
    await utimes(path, 1000, 1000)
    await executeToOutcome(own, module)
    await own.stop()
    expect((await stat(path)).mtimeMs).toBeGreaterThan(1e12)
  })
})

describe('the compiled-module cache', () => {
  it('SBX-5 prunes the least recently used files and abandoned temporary files', async () => {
    const directory = join(folder, 'pruned')
    const cache = new CompiledModuleCache(testComponents.clock, { directory, key: KEY, maxBytes: 250 })
    await cache.open()
    const now = testComponents.clock.now() / 1000
    const names = ['a.compiled', 'b.compiled', 'c.compiled', 'd.1.draft']
    for (const [index, name] of names.entries()) {
      await writeFile(join(directory, name), new Uint8Array(100))
      await utimes(join(directory, name), now - 10_000 + index, now - 10_000 + index)
    }
    await cache.prune()
    expect((await readdir(directory)).sort()).toEqual(['b.compiled', 'c.compiled'])
  })

  it('STO-1 deletes the unencrypted cache files that an earlier version of Askee wrote', async () => {
    const directory = join(folder, 'clear')
    await mkdir(directory)
    for (const [name, start] of [
      ['a.compiled', 'ASKEECM1'],
      ['b.compiled', 'ASKEECM2'],
      ['c.compiled', ''],
    ] as const)
      await writeFile(join(directory, name), start)
    await new CompiledModuleCache(testComponents.clock, { directory, key: KEY }).open()
    expect(await readdir(directory)).toEqual(['b.compiled'])
  })

  it('SBX-5 on opening, deletes temporary files of killed wardens but not of running ones', async () => {
    const directory = join(folder, 'drafts')
    await mkdir(directory)
    const dead = spawnSync(process.execPath, ['--version']).pid
    const [left, written] = [`a.${dead}.draft`, `b.${process.pid}.draft`]
    for (const name of [left, written, 'unknown']) await writeFile(join(directory, name), new Uint8Array(1))
    await new CompiledModuleCache(testComponents.clock, { directory, key: KEY }).open()
    expect((await readdir(directory)).sort()).toEqual([written, 'unknown'])
  })
})
