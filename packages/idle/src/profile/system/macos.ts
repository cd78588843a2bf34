import { createLazySensor, type LibraryLoader } from './library.ts'
import type { SystemSensors } from './sensors.ts'

const CORE_FOUNDATION = '/System/Library/Frameworks/CoreFoundation.framework/CoreFoundation'
const IO_KIT = '/System/Library/Frameworks/IOKit.framework/IOKit'
const UTF8_ENCODING = 0x08000100
const SINT64_TYPE = 4
const DEFAULT_PORT = 0

/** A Core Foundation object; null stands for NULL. */
type Reference = bigint | null

interface CoreFoundation {
  string(text: string): Reference
  number(value: Reference): number | null
  release(value: Reference): void
}

/** Creates the macOS sensors. Temperature and metered networks stay unknown, for lack of a public C interface. */
export function createMacosSensors(load: LibraryLoader): SystemSensors {
  return {
    idleTime: createLazySensor(load, bindIdleTime),
    battery: createLazySensor(load, bindBattery),
    temperature: () => null,
    metered: () => null,
  }
}

function bindCoreFoundation(load: LibraryLoader): CoreFoundation {
  const library = load(CORE_FOUNDATION)
  const createString = library.func('void *CFStringCreateWithCString(void *, str, uint32_t)')
  const getValue = library.func('bool CFNumberGetValue(void *, long, void *)')
  const release = library.func('void CFRelease(void *)')
  return {
    string: (text) => createString(null, text, UTF8_ENCODING),
    number(value) {
      const result = new BigInt64Array(1)
      return value && getValue(value, SINT64_TYPE, result) ? Number(result[0]) : null
    },
    release(value) {
      if (value) release(value)
    },
  }
}

/** Returns a function that reads HIDIdleTime. Reading it needs neither a permission nor a connection to the window server. */
function bindIdleTime(load: LibraryLoader): SystemSensors['idleTime'] {
  const { string, number, release } = bindCoreFoundation(load)
  const ioKit = load(IO_KIT)
  const matching = ioKit.func('void *IOServiceMatching(str)')('IOHIDSystem')
  const service = ioKit.func('uint32_t IOServiceGetMatchingService(uint32_t, void *)')(DEFAULT_PORT, matching)
  const createProperty = ioKit.func(
    'void *IORegistryEntryCreateCFProperty(uint32_t, void *, void *, uint32_t)',
  )
  const key = string('HIDIdleTime')
  return () => {
    const property = createProperty(service, key, null, 0)
    const nanoseconds = number(property)
    release(property)
    return nanoseconds === null ? null : Math.floor(nanoseconds / 1e6)
  }
}

function bindBattery(load: LibraryLoader): SystemSensors['battery'] {
  const { string, number, release } = bindCoreFoundation(load)
  const [core, ioKit] = [load(CORE_FOUNDATION), load(IO_KIT)]
  const isEqual = core.func('bool CFEqual(void *, void *)')
  const lengthOf = core.func('long CFArrayGetCount(void *)')
  const itemAt = core.func('void *CFArrayGetValueAtIndex(void *, long)')
  const valueFor = core.func('void *CFDictionaryGetValue(void *, void *)')
  const copyInfo = ioKit.func('void *IOPSCopyPowerSourcesInfo()')
  const copyList = ioKit.func('void *IOPSCopyPowerSourcesList(void *)')
  const providerOf = ioKit.func('void *IOPSGetProvidingPowerSourceType(void *)')
  const describe = ioKit.func('void *IOPSGetPowerSourceDescription(void *, void *)')
  const [mains, current, maximum] = ['AC Power', 'Current Capacity', 'Max Capacity'].map(string)

  const chargeOf = (source: Reference): number[] => {
    const [left, full] = [current, maximum].map((key) => (source ? number(valueFor(source, key)) : null))
    return typeof left === 'number' && full ? [Math.round((100 * left) / full)] : []
  }
  return () => {
    const info = copyInfo()
    if (!info) return null
    const list = copyList(info)
    try {
      const provider = providerOf(info)
      if (provider && isEqual(provider, mains)) return 'mains'
      const length = list ? Number(lengthOf(list)) : 0
      const charges = Array.from({ length }, (_, at) => chargeOf(describe(info, itemAt(list, at)))).flat()
      return charges.length === 0 ? null : Math.min(100, ...charges)
    } finally {
      release(list)
      release(info)
    }
  }
}
