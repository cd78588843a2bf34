import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { expect, it } from 'vitest'

/** Runs a shell script in a private mount namespace, where it can replace /etc. */
const isolated = (script: string, ...args: string[]) =>
  spawnSync('unshare', ['-rm', 'sh', '-ec', `mount -t tmpfs none /etc; ${script}`, 'sh', ...args], {
    encoding: 'utf8',
  })
const canIsolate = existsSync('/usr/share/zoneinfo/Asia/Tokyo') && isolated('true').status === 0

const PROGRAM = `
import { rmSync, symlinkSync } from 'node:fs'
import { refreshTimeZone } from ${JSON.stringify(new URL('../../src/profile/time-zone.ts', import.meta.url))}
for (const zone of ['Etc/UTC', 'Asia/Tokyo', 'America/Lima']) {
  rmSync('/etc/localtime', { force: true })
  symlinkSync('/usr/share/zoneinfo/' + zone, '/etc/localtime')
  refreshTimeZone()
  process.stdout.write(new Date(0).getHours() + ' ')
}`
const hoursWith = (setup: string): string =>
  isolated(`${setup}; exec "$1" --input-type=module -e "$2"`, process.execPath, PROGRAM).stdout

it.runIf(canIsolate)('GOV-3 follows a change of the system time zone', () => {
  expect(hoursWith('unset TZ')).toBe('0 9 19 ')
})

it.runIf(canIsolate)('GOV-3 keeps the time zone that the TZ variable sets', () => {
  expect(hoursWith('export TZ=Europe/Berlin')).toBe('1 1 1 ')
})
