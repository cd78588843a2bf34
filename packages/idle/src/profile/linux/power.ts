import { join } from 'node:path'
import { listDirectory, readKernelFile } from './files.ts'

interface PowerSupply {
  readonly type: string | null
  readonly isDischarging: boolean
  /** Remaining charge in percent. */
  readonly percent: number | null
  /** Energy when full, in µWh. */
  readonly size: number | null
}

/**
 * Remaining charge in percent while the machine runs on its batteries or on a UPS; otherwise `mains`. Null when the charge is unknown.
 * @param root mount point of sysfs
 */
export function readBattery(root = '/sys'): number | 'mains' | null {
  const folder = join(root, 'class/power_supply')
  const supplies = listDirectory(folder).flatMap((name) => readSupply(join(folder, name)) ?? [])
  const sources = ['Battery', 'UPS']
    .map((kind) => supplies.filter(({ type }) => type === kind))
    .filter((group) => group.some(({ isDischarging }) => isDischarging))
  if (sources.length === 0) return 'mains'
  const charges = sources.flatMap((group) => combinedCharge(group) ?? [])
  return charges.length === 0 ? null : Math.min(...charges)
}

/** Reads a power supply from sysfs. Returns null for an empty battery bay and for a peripheral such as a mouse. */
function readSupply(folder: string): PowerSupply | null {
  const text = (file: string): string | null => readKernelFile(join(folder, file))
  const number = (file: string): number | null => (/^\d+$/.test(text(file) ?? '') ? Number(text(file)) : null)
  const type = text('type')
  if (text('present') === '0' || (type === 'Battery' && text('scope') === 'Device')) return null
  // Drivers report either energy (µWh) or charge (µAh).
  const [now, full] = ['now', 'full'].map((level) => number(`energy_${level}`) ?? number(`charge_${level}`))
  const [charge, voltage] = [number('charge_full'), number('voltage_min_design')]
  return {
    type,
    isDischarging: text('status') === 'Discharging',
    percent: number('capacity') ?? (typeof now === 'number' && full ? (100 * now) / full : null),
    size: number('energy_full') ?? (charge && voltage ? (charge * voltage) / 1e6 : null),
  }
}

/** The average charge weighted by battery size, as desktops show it; unweighted if a size is unknown. */
function combinedCharge(supplies: readonly PowerSupply[]): number | null {
  const isWeighted = supplies.every(({ size }) => size !== null && size > 0)
  let [left, total] = [0, 0]
  for (const { percent, size } of supplies) {
    if (percent === null) continue
    const weight = isWeighted ? (size ?? 1) : 1
    left += percent * weight
    total += weight
  }
  return total === 0 ? null : Math.min(100, Math.round(left / total))
}

/** Names of the hwmon drivers for CPU sensors. */
const PROCESSORS = /^(?:coretemp|k10temp|zenpower|cpu_thermal|cpu|soc_thermal)$/
const ZONES = /^(?:x86_pkg_temp|cpu.*|soc.*)$/i

/** Temperature of the hottest CPU in degrees Celsius; null without a sensor. @param root mount point of sysfs */
export function readTemperature(root = '/sys'): number | null {
  const sensors = (kind: string, nameFile: string, names: RegExp): string[] =>
    listDirectory(join(root, 'class', kind))
      .map((name) => join(root, 'class', kind, name))
      .filter((folder) => names.test(readKernelFile(join(folder, nameFile)) ?? ''))
  const monitors = sensors('hwmon', 'name', PROCESSORS).flatMap((folder) =>
    listDirectory(folder).flatMap((file) => (/^temp\d+_input$/.test(file) ? [join(folder, file)] : [])),
  )
  const zones = sensors('thermal', 'type', ZONES).map((folder) => join(folder, 'temp'))
  const values = [...monitors, ...zones].map((file) => Number(readKernelFile(file) ?? 0) / 1000)
  const real = values.filter((value) => value > 0 && value < 150)
  return real.length === 0 ? null : Math.round(Math.max(...real))
}
