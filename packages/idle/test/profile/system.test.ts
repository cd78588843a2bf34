import { describe, expect, it } from 'vitest'
import { systemSensors } from '../../src/profile/system/index.ts'
import { createMacosSensors } from '../../src/profile/system/macos.ts'
import { createWindowsSensors } from '../../src/profile/system/windows.ts'
import { createFakeLibraryLoader } from './fake-library.ts'

it("GOV-2 reads this system's idle time and battery", ({ skip }) => {
  skip(process.platform === 'linux', 'only for macOS and Windows')
  expect(systemSensors?.idleTime()).toBeGreaterThanOrEqual(0)
  expect(systemSensors?.battery()).not.toBeNull()
})

it('GOV-2 reports every signal as unknown where the system calls are missing', () => {
  for (const sensors of [createWindowsSensors, createMacosSensors]) {
    expect(Object.values(sensors(createFakeLibraryLoader({}))).map((read) => read())).toEqual([
      null,
      null,
      null,
      null,
    ])
  }
})

describe('the Windows sensor reader, with fake system calls', () => {
  it.each([
    ['after input', 1, 5000, 3000, 2000],
    ['when the tick count has wrapped', 1, 1000, 2 ** 32 - 1000, 2000],
    ['after a month', 1, 2 ** 31 + 5, 0, 2 ** 31 + 5],
    ['for input stamped in the future', 1, 1000, 1016, 0],
    ['in the session of services', 0, 5000, 0, null],
  ])('GOV-2 reads the idle time %s', (_, session, now, last, expected) => {
    const load = createFakeLibraryLoader({
      ProcessIdToSessionId: (_pid: number, result: Uint32Array) => result.fill(session),
      GetTickCount: () => now,
      GetLastInputInfo: (info: Buffer) => (info.readUInt32LE() === 8 ? info.writeUInt32LE(last, 4) : 0),
    })
    expect(createWindowsSensors(load).idleTime()).toBe(expected)
  })

  it.each([
    ['plugged in', [1, 8, 40], 'mains'],
    ['without a battery', [255, 128, 255], 'mains'],
    ['discharging', [0, 2, 17], 17],
    ['with an unknown charge', [0, 255, 255], null],
  ])('GOV-2 reads the battery %s', (_, status, expected) => {
    const load = createFakeLibraryLoader({
      GetSystemPowerStatus: (result: Buffer) => Buffer.from(status).copy(result),
    })
    expect(createWindowsSensors(load).battery()).toBe(expected)
  })

  it('GOV-2 reads the temperature and whether the network is metered', () => {
    const sensors = createWindowsSensors(
      createFakeLibraryLoader({
        PdhOpenQueryW: () => 0,
        PdhAddEnglishCounterW: () => 0,
        PdhCollectQueryData: () => 0,
        PdhGetFormattedCounterArrayW(
          _c: null,
          _f: number,
          _s: Uint32Array,
          count: Uint32Array,
          items: Buffer,
        ) {
          count.fill(3)
          for (const [zone, kelvin] of [301, 350, 0].entries()) items.writeInt32LE(kelvin, zone * 24 + 16)
          return 0
        },
        GetNetworkConnectivityHint: (hint: Buffer) => hint.writeUInt32LE(2, 4) && 0,
      }),
    )
    expect([sensors.temperature(), sensors.metered()]).toEqual([77, true])
  })
})

describe('the macOS sensor reader, with fake system calls', () => {
  type Dictionary = Record<string, bigint>
  const macos = (provider: string, sources: readonly Dictionary[]) => {
    const released: unknown[] = []
    const load = createFakeLibraryLoader({
      CFStringCreateWithCString: (_: null, text: string) => text,
      CFNumberGetValue: (value: bigint, _: number, result: BigInt64Array) => result.fill(value),
      CFRelease: (value: unknown) => released.push(value),
      CFEqual: (a: string, b: string) => a === b,
      CFArrayGetCount: (list: unknown[]) => list.length,
      CFArrayGetValueAtIndex: (list: unknown[], index: number) => list[index],
      CFDictionaryGetValue: (dictionary: Dictionary, key: string) => dictionary[key] ?? null,
      IOServiceMatching: (name: string) => name,
      IOServiceGetMatchingService: (_: number, name: string) => Number(name === 'IOHIDSystem'),
      IORegistryEntryCreateCFProperty: (service: number, key: string) =>
        service === 1 && key === 'HIDIdleTime' ? 2_500_000_000n : null,
      IOPSCopyPowerSourcesInfo: () => 'info',
      IOPSCopyPowerSourcesList: () => sources,
      IOPSGetProvidingPowerSourceType: () => provider,
      IOPSGetPowerSourceDescription: (_: string, source: Dictionary) => source,
    })
    return { ...createMacosSensors(load), released }
  }
  const BATTERY = { 'Current Capacity': 1000n, 'Max Capacity': 4000n }

  it('GOV-2 reads the idle time without leaking Core Foundation objects', () => {
    const { idleTime, released } = macos('AC Power', [])
    expect([idleTime(), released]).toEqual([2500, [2_500_000_000n]])
  })

  it.each([
    ['AC Power', [BATTERY], 'mains'],
    ['Battery Power', [BATTERY, {}], 25],
    ['UPS Power', [{}], null],
  ])(
    'GOV-2 reads the battery on %s without leaking Core Foundation objects',
    (provider, sources, expected) => {
      const { battery, released } = macos(provider, sources)
      expect([battery(), released]).toEqual([expected, [sources, 'info']])
    },
  )
})
