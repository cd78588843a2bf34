/**
 * Queries a Linux panel's D-Bus service for icons. It runs `dbus-send`, which desktops have, so that the idle app holds no
 * D-Bus library.
 */
import { spawnSync } from 'node:child_process'
import { systemTimers } from '@askee/core'

const WATCHER = 'org.kde.StatusNotifierWatcher'
const BUS = 'org.freedesktop.DBus'
const REPLY_TIMEOUT_MS = 2000
/** The delay between two checks for a panel doubles from the first value to the second. */
const [FIRST_POLL_MS, MAX_POLL_MS] = [1000, 60_000]

/** Whether a panel accepts icons over D-Bus; null if that is unknown, or this is not Linux. */
export function hasPanel(): boolean | null {
  if (process.platform !== 'linux') return null
  const reply = callBus('NameHasOwner', WATCHER)
  return reply === null ? null : reply.includes('boolean true')
}

/** Resolves when a panel has started. */
export async function waitForPanel(): Promise<void> {
  let delay = FIRST_POLL_MS
  do {
    await systemTimers.sleep(delay)
    delay = Math.min(2 * delay, MAX_POLL_MS)
  } while (hasPanel() !== true)
  // A panel takes its name on the bus before it is ready to show icons.
  await systemTimers.sleep(FIRST_POLL_MS)
}

/** Whether the panel lists an icon of this process. */
export function isIconRegistered(): boolean {
  const property = [WATCHER, 'RegisteredStatusNotifierItems']
  const items = call(WATCHER, '/StatusNotifierWatcher', `${BUS}.Properties.Get`, property) ?? ''
  // Each item is a bus name. Depending on the desktop, a path follows it, with or without an @.
  return [...items.matchAll(/string "([^"@/]+)/g)].some(([, name = '']) =>
    callBus('GetConnectionUnixProcessID', name)?.includes(`uint32 ${process.pid}\n`),
  )
}

function callBus(method: string, name: string): string | null {
  return call(BUS, '/org/freedesktop/DBus', `${BUS}.${method}`, [name])
}

/** Returns the printed reply, or null if there is none. */
function call(service: string, path: string, method: string, strings: readonly string[]): string | null {
  const args = ['--session', '--print-reply', `--dest=${service}`, path, method]
  const { status, stdout } = spawnSync('dbus-send', [...args, ...strings.map((text) => `string:${text}`)], {
    encoding: 'utf8',
    timeout: REPLY_TIMEOUT_MS,
  })
  return status === 0 ? stdout : null
}
