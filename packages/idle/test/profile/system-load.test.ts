import { channel } from 'node:diagnostics_channel'
import os from 'node:os'
import { gunzipSync } from 'node:zlib'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { createMacosLoadSensors } from '../../src/profile/load/macos.ts'
import { findRunningPrograms } from '../../src/profile/load/programs.ts'
import { createWindowsLoadSensors } from '../../src/profile/load/windows.ts'
import { createFakeLibraryLoader } from './fake-library.ts'
import recorded from './wine-tables.json' with { type: 'json' }

afterEach(() => vi.restoreAllMocks())

function setCpuTimes(user: number, idle: number): void {
  vi.spyOn(os, 'cpus').mockReturnValue([
    { model: '', speed: 0, times: { user, idle, nice: 0, sys: 0, irq: 0 } },
  ])
}

it('GOV-2 reports the load as unknown where system calls and commands fail', async () => {
  const load = createFakeLibraryLoader({})
  for (const sensors of [
    createWindowsLoadSensors(load, { monotonic: () => 0 }),
    createMacosLoadSensors(load, async () => null),
  ])
    for (const read of Object.values(sensors)) expect(await read()).toBeNull()
})

// Wine 8 filled these buffers. Between the two process tables, a child of `agent` computed for two seconds and another program
// for one. Ten packets of 1,042 bytes went from one interface to another.
describe('the load on Windows, from recorded tables', () => {
  const unpack = (text = ''): Buffer => gunzipSync(Buffer.from(text, 'base64'))

  function replay() {
    let step = 0
    const load = createFakeLibraryLoader({
      NtQuerySystemInformation(_class: number, result: Buffer) {
        const table = unpack(recorded.processTables[step]?.bytes)
        return table.copy(result) < table.length ? 0xc0000004 : 0
      },
      memset: () => recorded.processTables[step]?.address,
      GetIfTable2: () => 0,
      memcpy: (result: Buffer) => unpack(recorded.interfaceTable).copy(result),
      FreeMibTable: () => undefined,
    })
    return {
      ...createWindowsLoadSensors(load, { monotonic: () => step * 10_000 }, recorded.agent),
      advance: () => step++,
    }
  }

  it.each([
    ['leaves out our tasks', 3000, false, 10],
    ['includes programs that ran between two readings', 8000, false, 60],
    ['leaves out a task of ours that ran between two readings', 8000, true, 10],
  ])('GOV-2 %s', (_, busy, hasSpawned, expected) => {
    const { processor, advance } = replay()
    setCpuTimes(0, 0)
    expect(processor()).toBe('pending')
    advance()
    if (hasSpawned) channel('child_process').publish({})
    setCpuTimes(busy, 10_000 - busy)
    expect(Math.abs(Number(processor()) - expected)).toBeLessThanOrEqual(1)
  })

  it('GOV-2 subtracts the 262 MB of the agent and its child', () => {
    vi.spyOn(os, 'totalmem').mockReturnValue(1e9)
    vi.spyOn(os, 'freemem').mockReturnValue(2e8)
    expect(replay().memory()).toBe(54)
  })

  it('GOV-2 reads the interfaces except loopback', () => {
    const counters = { isPhysical: true, bytes: 10_420, packets: 10 }
    expect(replay().interfaces()).toEqual([counters, counters])
  })

  it('GOV-3 finds a program whose path is hidden', async () => {
    expect(findRunningPrograms(['SvcHost', 'steam'], (await replay().programs()) ?? [])).toEqual(['SvcHost'])
  })
})

// These outputs have the format of macOS, but were not recorded on a Mac.
describe('the load on macOS, from sample outputs', () => {
  const OUTPUTS: Record<string, string> = {
    '/usr/bin/vm_stat': `Mach Virtual Memory Statistics: (page size of 16384 bytes)
Pages free:                                5000.
Pages wired down:                        150000.
Pages purgeable:                          20000.
File-backed pages:                       345000.
Anonymous pages:                         420000.
Pages stored in compressor:              240000.
Pages occupied by compressor:             80000.
`,
    '/usr/sbin/netstat': `Name       Mtu   Network       Address            Ipkts Ierrs     Ibytes    Opkts Oerrs     Obytes  Coll
lo0        16384 <Link#1>                           700     0      90000      700     0      90000     0
en0        1500  <Link#11>   02:00:00:00:00:01  9000000     1 12000000000      500     2      70000     0
en0        1500  192.0.2       192.0.2.5        9000000     - 12000000000      500     -      70000     -
utun3*     1380  <Link#17>                           30     0       4000       10     0       1000     0
`,
    '/bin/ps': '/sbin/launchd\n/Applications/DaVinci Resolve.app/Contents/MacOS/Resolve\nffmpeg\n',
  }
  /** The agent and one child. Each has `ticks` in each of its four times. */
  const createSensors = (ticks = () => 0n, outputs: Record<string, string> = {}) =>
    createMacosLoadSensors(
      createFakeLibraryLoader({
        mach_timebase_info: (result: Uint32Array) => result.set([125, 3]),
        proc_listchildpids: (pid: number, result: Int32Array) =>
          pid === process.pid ? result.fill(pid + 1) && 1 : 0,
        proc_pid_rusage(_pid: number, _version: number, result: Buffer) {
          for (const offset of [16, 24, 96, 104]) result.writeBigUInt64LE(ticks(), offset)
          return 0
        },
      }),
      async (program) => outputs[program] ?? OUTPUTS[program] ?? null,
    )

  it('GOV-2 leaves out the CPU time of our running and ended tasks', () => {
    const halfSecond = 12_000_000n
    let ticks = 0n
    const { processor } = createSensors(() => ticks)
    setCpuTimes(0, 0)
    processor()
    ticks = halfSecond
    setCpuTimes(7000, 3000)
    expect(processor()).toBe(30)
  })

  it.each([
    ['normal', '1', 23],
    ['warning', '2', 90],
    ['critical', '4', 100],
  ])('GOV-2 follows the kernel’s memory pressure level %s', async (_, level, percent) => {
    vi.spyOn(os, 'totalmem').mockReturnValue(1_000_000 * 16_384)
    expect(await createSensors(undefined, { '/usr/sbin/sysctl': `${level}\n` }).memory()).toBe(percent)
  })

  it('GOV-2 reports the traffic as unknown if an adapter receives packets but no bytes', async () => {
    const outputs: Record<string, string> = {}
    const { interfaces } = createSensors(undefined, outputs)
    expect([await interfaces(), await interfaces()]).not.toContain(null)
    outputs['/usr/sbin/netstat'] = String(OUTPUTS['/usr/sbin/netstat']).replaceAll('9000000', '9000700')
    expect(await interfaces()).toBeNull()
  })

  it('GOV-2 counts each interface once', async () => {
    expect(await createSensors().interfaces()).toEqual([
      { isPhysical: true, bytes: 12_000_070_000, packets: 9_000_500 },
      { isPhysical: false, bytes: 5000, packets: 40 },
    ])
  })

  it('GOV-3 finds an application by its bundle or its executable', async () => {
    const wanted = ['davinci resolve', 'DaVinci Resolve.app', 'Resolve', 'ffmpeg']
    expect(findRunningPrograms([...wanted, 'Contents'], (await createSensors().programs()) ?? [])).toEqual(
      wanted,
    )
  })
})
