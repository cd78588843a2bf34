import { statSync } from 'node:fs'
import { orNull } from './linux/files.ts'

/** Identity of the system's time zone file at the last call. */
let zoneFile: string | null = null

/**
 * Makes `Date` and `Intl` follow the system's current time zone. Node reads the zone once at startup, so a long-running process has to
 * call this periodically. A zone set in `TZ` stays in force.
 */
export function refreshTimeZone(): void {
  if (process.env.TZ !== undefined) return
  // Detection scans the zone database when /etc/localtime is a copy, so skip it while that file is unchanged. Windows has no such file.
  const file = orNull(() => statSync('/etc/localtime'))
  const current = file && `${file.dev}/${file.ino}/${file.ctimeMs}`
  if (current !== null && current === zoneFile) return
  zoneFile = current
  // Node detects the zone again on any change to TZ, including a deletion.
  delete process.env.TZ
}
