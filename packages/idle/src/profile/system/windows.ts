import { createLazySensor, type LibraryLoader } from './library.ts'
import type { SystemSensors } from './sensors.ts'

/** The id of the Windows session for services and SSH logins, which never receives input. */
const SERVICE_SESSION = 0
const AC_ONLINE = 1
const NO_BATTERY = 128
const UNKNOWN = 255
/** Whether a network is metered, by NL_NETWORK_CONNECTIVITY_COST_HINT: unknown, unrestricted, fixed, variable. */
const IS_METERED = [null, false, true, true]
const THERMAL_ZONES = '\\Thermal Zone Information(*)\\Temperature'
const PDH_FMT_LONG = 0x100
/** Size of the structure PDH_FMT_COUNTERVALUE_ITEM_W, which has the name at offset 0, the status at 8 and the value at 16. */
const COUNTER_ITEM_BYTES = 24
const ZERO_CELSIUS = 273

/** Creates the Windows sensors. Each binds its system functions separately, because older versions of Windows lack some. */
export function createWindowsSensors(load: LibraryLoader): SystemSensors {
  return {
    idleTime: createLazySensor(load, bindIdleTime),
    battery: createLazySensor(load, bindBattery),
    temperature: createLazySensor(load, bindTemperature),
    metered: createLazySensor(load, bindMetered),
  }
}

function bindIdleTime(load: LibraryLoader): SystemSensors['idleTime'] {
  const kernel = load('kernel32.dll')
  const session = new Uint32Array(1)
  kernel.func('int __stdcall ProcessIdToSessionId(uint32_t, void *)')(process.pid, session)
  if (session[0] === SERVICE_SESSION) return () => null
  const getTickCount = kernel.func('uint32_t __stdcall GetTickCount()')
  const getLastInputInfo = load('user32.dll').func('int __stdcall GetLastInputInfo(void *)')
  const info = Buffer.alloc(8)
  info.writeUInt32LE(info.length)
  return () => {
    if (getLastInputInfo(info) === 0) return null
    // The tick count wraps after 49 days, and injected input may carry a time slightly in the future.
    const idle = (getTickCount() - info.readUInt32LE(4)) >>> 0
    return idle > 2 ** 32 - 60_000 ? 0 : idle
  }
}

function bindBattery(load: LibraryLoader): SystemSensors['battery'] {
  const getSystemPowerStatus = load('kernel32.dll').func('int __stdcall GetSystemPowerStatus(void *)')
  return () => {
    const status = Buffer.alloc(12)
    if (getSystemPowerStatus(status) === 0) return null
    const [line, flags = UNKNOWN, percent = UNKNOWN] = status
    if (line === AC_ONLINE || (flags !== UNKNOWN && (flags & NO_BATTERY) !== 0)) return 'mains'
    return line === UNKNOWN || percent === UNKNOWN ? null : Math.min(100, percent)
  }
}

/** Returns a function that reads the temperature of the hottest ACPI thermal zone. The CPU's own sensor would need a driver. */
function bindTemperature(load: LibraryLoader): SystemSensors['temperature'] {
  const pdh = load('pdh.dll')
  const open = pdh.func('int __stdcall PdhOpenQueryW(str16, uintptr_t, _Out_ void **)')
  const add = pdh.func('int __stdcall PdhAddEnglishCounterW(void *, str16, uintptr_t, _Out_ void **)')
  const collect = pdh.func('int __stdcall PdhCollectQueryData(void *)')
  const query = [null]
  const counter = [null]
  if (open(null, 0, query) !== 0 || add(query[0], THERMAL_ZONES, 0, counter) !== 0) return () => null
  const read = pdh.func(
    'int __stdcall PdhGetFormattedCounterArrayW(void *, uint32_t, void *, void *, void *)',
  )
  const items = Buffer.alloc(16_384)
  return () => {
    const count = new Uint32Array(1)
    if (collect(query[0]) !== 0) return null
    if (read(counter[0], PDH_FMT_LONG, Uint32Array.of(items.length), count, items) !== 0) return null
    const zones = Array.from(
      { length: count[0] ?? 0 },
      (_, index) => items.readInt32LE(index * COUNTER_ITEM_BYTES + 16) - ZERO_CELSIUS,
    ).filter((degrees) => degrees > 0 && degrees < 150)
    return zones.length === 0 ? null : Math.max(...zones)
  }
}

function bindMetered(load: LibraryLoader): SystemSensors['metered'] {
  const getHint = load('iphlpapi.dll').func('uint32_t __stdcall GetNetworkConnectivityHint(void *)')
  return () => {
    const hint = Buffer.alloc(12)
    return getHint(hint) === 0 ? (IS_METERED[hint.readUInt32LE(4)] ?? null) : null
  }
}
