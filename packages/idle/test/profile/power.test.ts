import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterEach, describe, expect, it } from 'vitest'
import { readBattery, readTemperature } from '../../src/profile/linux/power.ts'

const roots: string[] = []
afterEach(() => {
  for (const root of roots.splice(0)) rmSync(root, { recursive: true, force: true })
})

/** Creates a fake sysfs with these files. */
function sys(files: Readonly<Record<string, string>>): string {
  const root = mkdtempSync(join(tmpdir(), 'askee-sys-'))
  roots.push(root)
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    writeFileSync(join(root, path), `${text}\n`)
  }
  return root
}

const battery = (name: string, status: string, capacity: number, scope = 'System') => ({
  [`class/power_supply/${name}/type`]: 'Battery',
  [`class/power_supply/${name}/scope`]: scope,
  [`class/power_supply/${name}/status`]: status,
  [`class/power_supply/${name}/capacity`]: String(capacity),
})

describe('reading battery and temperature', () => {
  it('GOV-1 reports a charge only while the machine itself runs on battery', () => {
    expect(readBattery(sys({}))).toBe('mains')
    expect(readBattery(sys(battery('BAT0', 'Charging', 40)))).toBe('mains')
    expect(readBattery(sys(battery('BAT0', 'Discharging', 40)))).toBe(40)
    expect(readBattery(sys(battery('mouse', 'Discharging', 5, 'Device')))).toBe('mains')
  })

  it('GOV-1 weights the charge of the installed batteries by their capacity', () => {
    const two = { ...battery('BAT0', 'Discharging', 10), ...battery('BAT1', 'Not charging', 80) }
    expect(readBattery(sys(two))).toBe(45)
    const sizes = {
      'class/power_supply/BAT0/energy_full': '72000000',
      'class/power_supply/BAT1/charge_full': '2000000',
      'class/power_supply/BAT1/voltage_min_design': '12000000',
    }
    expect(readBattery(sys({ ...two, ...sizes }))).toBe(28)
    expect(readBattery(sys({ ...two, 'class/power_supply/BAT1/present': '0' }))).toBe(10)
  })

  it('GOV-1 computes the charge when the driver reports no percentage', () => {
    const unknown = { ...battery('BAT0', 'Discharging', 0), 'class/power_supply/BAT0/capacity': '' }
    expect(readBattery(sys(unknown))).toBeNull()
    const charge = { 'class/power_supply/BAT0/charge_now': '1', 'class/power_supply/BAT0/charge_full': '4' }
    expect(readBattery(sys({ ...unknown, ...charge }))).toBe(25)
  })

  it('GOV-1 treats a discharging UPS as a battery', () => {
    const ups = (status: string) => ({ ...battery('ups', status, 20), 'class/power_supply/ups/type': 'UPS' })
    expect(readBattery(sys(ups('Full')))).toBe('mains')
    expect(readBattery(sys(ups('Discharging')))).toBe(20)
    expect(readBattery(sys({ ...ups('Discharging'), ...battery('BAT0', 'Full', 100) }))).toBe(20)
  })

  it('GOV-1 GOV-2 reports the hottest CPU sensor, or null if there is none', () => {
    expect(readTemperature(sys({}))).toBeNull()
    const disk = { 'class/hwmon/hwmon0/name': 'nvme', 'class/hwmon/hwmon0/temp1_input': '91000' }
    expect(readTemperature(sys(disk))).toBeNull()
    const chip = {
      'class/hwmon/hwmon1/name': 'k10temp',
      'class/hwmon/hwmon1/temp1_input': '61400',
      'class/thermal/thermal_zone0/type': 'x86_pkg_temp',
      'class/thermal/thermal_zone0/temp': '72600',
    }
    expect(readTemperature(sys({ ...disk, ...chip }))).toBe(73)
    // A sleeping sensor reports 0.
    expect(readTemperature(sys({ ...chip, 'class/thermal/thermal_zone0/temp': '0' }))).toBe(61)
  })
})
