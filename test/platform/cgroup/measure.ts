/** Runs the cgroup experiments in a virtual machine and collects their results. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { homedir, tmpdir } from 'node:os'
import { basename, delimiter, dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { gzipSync } from 'node:zlib'
import { buildInstrumentedTask, buildTaskFromInstructions } from '@askee/sandbox/testing'
import { encodeTaskFrames } from '../../escape/native-task.ts'
import { NATIVE_BINARY_PATHS, nativeTestSkipReason } from '../../escape/warden.ts'
import { apparmorInitramfsEntries } from './apparmor.ts'
import {
  CPIO_CHARACTER_DEVICE_MODE,
  CPIO_DIRECTORY_MODE,
  CPIO_EXECUTABLE_MODE,
  CPIO_FILE_MODE,
  type CpioEntry,
  encodeCpioArchive,
} from './cpio.ts'
import {
  bootVirtualMachine,
  type GuestKernelFiles,
  obtainGuestKernel,
  UnsupportedHostError,
} from './machine.ts'
import { prepareGuestV8Setup } from './v8.ts'

export interface ExperimentResult {
  readonly name: string
  readonly asked: string
  readonly measured: string
  readonly holds: boolean
}

export interface CgroupExperimentReport {
  readonly kernel: string
  readonly results: readonly ExperimentResult[]
  /** The experiments that could not run, with their reasons. */
  readonly notRun: readonly string[]
  readonly seconds: number
  /** Whether the guest ran all experiments and shut down by itself. */
  readonly isComplete: boolean
}

const GUEST = fileURLToPath(new URL('guest/main.rs', import.meta.url))
const DISK_BYTES = 64 * 1024 * 1024
/**
 * Without KVM, booting takes 10 to 20 s and the experiments about four minutes. A busy host takes several times longer.
 */
const TIMEOUT_MS = 1_800_000
const MIB = 1024 * 1024

/**
 * Builds an initramfs with the warden, the runner, tasks and an init process, boots it, and collects the results.
 * @param only a prefix that selects experiments by name
 * @throws UnsupportedHostError if this host cannot run it
 */
export async function measureCgroups(
  onLine: (line: string) => void,
  only = '',
): Promise<CgroupExperimentReport> {
  const missing = nativeTestSkipReason()
  if (missing !== null) throw new UnsupportedHostError(missing)
  const kernel = obtainGuestKernel()
  const directory = mkdtempSync(join(tmpdir(), 'askee-cgroup-'))
  const remove = () => rmSync(directory, { recursive: true, force: true })
  process.once('exit', remove)
  try {
    const init = join(directory, 'init')
    compileGuest(init)
    const initramfs = join(directory, 'initramfs')
    writeFileSync(initramfs, await archive(init, kernel, only))
    const disk = join(directory, 'disk')
    writeFileSync(disk, '')
    truncateSync(disk, DISK_BYTES)
    return await run(kernel, initramfs, disk, onLine)
  } finally {
    process.off('exit', remove)
    remove()
  }
}

async function run(
  kernel: GuestKernelFiles,
  initramfs: string,
  disk: string,
  onLine: (line: string) => void,
): Promise<CgroupExperimentReport> {
  const results: ExperimentResult[] = []
  const notRun: string[] = []
  let [version, isComplete] = ['', false]
  const start = performance.now()
  const read = (line: string) => {
    onLine(line)
    if (!line.startsWith('@@ ')) return
    const message = JSON.parse(line.slice(3)) as ExperimentResult &
      Partial<{ kernel: string; end: true; notRun: string }>
    if (message.kernel !== undefined) version = message.kernel
    else if (message.end === true) isComplete = true
    else if (message.notRun !== undefined) notRun.push(message.notRun)
    else results.push(message)
  }
  await bootVirtualMachine({ kernel, initramfs, disk, timeout: TIMEOUT_MS, onLine: read })
  return {
    kernel: version,
    results,
    notRun,
    isComplete,
    seconds: Math.round((performance.now() - start) / 1000),
  }
}

function compileGuest(output: string): void {
  const path = [process.env.PATH, join(homedir(), '.cargo/bin')].join(delimiter)
  const args = ['--edition', '2024', '-O', '-C', 'target-feature=+crt-static', '-o', output, GUEST]
  const { status, stderr, error } = spawnSync('rustc', args, {
    encoding: 'utf8',
    env: { ...process.env, PATH: path },
  })
  if (error !== undefined) throw new UnsupportedHostError('rustc is not installed')
  if (status !== 0) throw new Error(`the first process could not be built: ${stderr}`)
}

/**
 * Builds the initramfs from two concatenated archives. The archive that contains Node is not compressed, because the virtual
 * machine runs without KVM and would take long to unpack it.
 */
async function archive(init: string, kernel: GuestKernelFiles, only: string): Promise<Buffer> {
  const v8 = await prepareGuestV8Setup()
  const policy: CpioEntry = { path: 'task/v8.policy', mode: CPIO_FILE_MODE, content: Buffer.from(v8.policy) }
  const plain = [...v8.entries, policy]
  const rest = await entries(init, kernel, only)
  const known = new Set(rest.map(({ path }) => path))
  const own = plain.filter(({ path }) => !known.has(path))
  return Buffer.concat([
    encodeCpioArchive([...folders(own.map(({ path }) => dirname(path))), ...own]),
    gzipSync(encodeCpioArchive(rest), { level: 1 }),
  ])
}

async function entries(init: string, kernel: GuestKernelFiles, only: string): Promise<CpioEntry[]> {
  const directories = ['dev', 'proc', 'sys', 'tmp', 'run', 'root']
  const tasks = new Map(await streams())
  const files: CpioEntry[] = [
    { path: 'dev/console', mode: CPIO_CHARACTER_DEVICE_MODE, device: [5, 1] },
    { path: 'init', mode: CPIO_EXECUTABLE_MODE, content: readFileSync(init) },
    // The paths that the AppArmor profile expects.
    {
      path: 'usr/lib/askee/askee-warden',
      mode: CPIO_EXECUTABLE_MODE,
      content: readFileSync(NATIVE_BINARY_PATHS.warden),
    },
    {
      path: 'usr/lib/askee/askee-runner',
      mode: CPIO_EXECUTABLE_MODE,
      content: readFileSync(NATIVE_BINARY_PATHS.runner),
    },
    ...apparmorInitramfsEntries(),
    { path: 'task/only', mode: CPIO_FILE_MODE, content: Buffer.from(only) },
    ...[...tasks].map(([name, content]) => ({ path: `task/${name}`, mode: CPIO_FILE_MODE, content })),
    ...kernel.modules.map((path) => ({
      path: `modules/${basename(path)}`,
      mode: CPIO_FILE_MODE,
      content: readFileSync(path),
    })),
    {
      path: 'modules/order',
      mode: CPIO_FILE_MODE,
      content: Buffer.from(kernel.modules.map((path) => basename(path)).join('\n')),
    },
  ]
  return [...folders([...directories, ...files.map(({ path }) => dirname(path))]), ...files]
}

/** Returns entries for each directory and its ancestors, parents first. */
function folders(paths: readonly string[]): CpioEntry[] {
  const all = new Set<string>()
  const add = (path: string) => {
    if (path === '.' || all.has(path)) return
    add(dirname(path))
    all.add(path)
  }
  for (const path of paths) add(path)
  return [...all].map((path) => ({ path, mode: CPIO_DIRECTORY_MODE }))
}

async function streams(): Promise<(readonly [string, Uint8Array])[]> {
  const fuel = (2n ** 62n) as never
  const pages = (96 * MIB) / 65_536
  const hungry = await buildInstrumentedTask({
    pages: [pages, pages],
    body: `(func (export "run") (memory.fill (i32.const 0) (i32.const 1) (i32.const ${96 * MIB})) (loop $again (br $again)))`,
  })
  return [
    [
      'spin',
      encodeTaskFrames(
        await buildTaskFromInstructions('(call $log (i32.const 0) (i32.const 1)) (loop $again (br $again))'),
        {
          limits: { fuel },
        },
      ),
    ],
    ['quick', encodeTaskFrames(await buildTaskFromInstructions(''))],
    ['hungry', encodeTaskFrames(hungry, { limits: { fuel, memoryBytes: 96 * MIB } })],
  ]
}
