/** Everything that a tab stores for one requester has one name: its settings, its folder and its lock. */
import { orUndefined } from '@askee/core'
import { z } from 'zod'

const PREFIX = 'askee-tab-'
/** The end of a consent has a key of its own, so that another tab's update of the settings cannot overwrite it. */
const ENDED_PREFIX = 'askee-ended-'
const ISOLATION_SCRIPT = 'tab-isolation.js'
/** A terminated worker holds its files for up to a few seconds. */
const ERASE_ATTEMPTS = 100
const ERASE_RETRY_MS = 200

const settingsSchema = z.object({
  agreement: z.object({
    manifest: z.string(),
    terms: z.string(),
    processors: z.number().int().min(1).max(256),
    isDomainConfirmed: z.boolean().optional(),
    secret: z.string().optional(),
  }),
  allowedDownloadBytes: z.number(),
  /** Tasks finished in all visits. */
  completed: z.number(),
  worksOnBattery: z.boolean().optional(),
  isPaused: z.boolean().optional(),
})
export type TabSettings = z.output<typeof settingsSchema>

export function storageName(requester: string): string {
  return PREFIX + requester
}

export function listStorageNames(): string[] {
  try {
    return Object.keys(localStorage).filter((name) => name.startsWith(PREFIX))
  } catch {
    // The browser blocks this website's storage.
    return []
  }
}

export function readSettings(name: string): TabSettings | undefined {
  return orUndefined(() => settingsSchema.parse(JSON.parse(localStorage.getItem(name) ?? '')))
}

export function writeSettings(name: string, settings: TabSettings): void {
  localStorage.setItem(name, JSON.stringify(settings))
}

/** Records that the visitor has ended the consent. From then on a visit only completes the erasure. */
export function markEnded(name: string): void {
  try {
    localStorage.setItem(ENDED_PREFIX + name, '1')
  } catch {
    // The storage is full. Without its settings the node does not start either.
    localStorage.removeItem(name)
  }
}

export function hasEnded(name: string): boolean {
  try {
    return localStorage.getItem(ENDED_PREFIX + name) !== null
  } catch {
    return false
  }
}

/** Whether an earlier visit left a consent, or an unfinished erasure. */
export function hasStorage(name: string): boolean {
  return readSettings(name) !== undefined || hasEnded(name)
}

/** Installs the service worker that adds the headers for shared memory. It takes effect at the next reload. */
export async function installIsolation(): Promise<void> {
  const { installing } = await navigator.serviceWorker.register(ISOLATION_SCRIPT, {
    scope: location.pathname,
  })
  while (installing !== null && !['activated', 'redundant'].includes(installing.state))
    await new Promise((resolve) => installing.addEventListener('statechange', resolve, { once: true }))
}

/** The mark of the end comes first and goes last, so that the next visit completes an interrupted erasure. */
export async function eraseStorage(name: string): Promise<void> {
  markEnded(name)
  // Private windows may have no file system.
  const root = await navigator.storage.getDirectory().catch(() => undefined)
  for (let attempt = 1; ; attempt++) {
    try {
      await root?.removeEntry(name, { recursive: true })
      break
    } catch (error) {
      if ((error as Error).name === 'NotFoundError') break
      if (attempt === ERASE_ATTEMPTS) throw error
      await new Promise((resolve) => setTimeout(resolve, ERASE_RETRY_MS))
    }
  }
  for (const registration of (await navigator.serviceWorker?.getRegistrations()) ?? []) {
    if (registration.active?.scriptURL === new URL(ISOLATION_SCRIPT, location.href).href)
      await registration.unregister()
  }
  localStorage.removeItem(name)
  localStorage.removeItem(ENDED_PREFIX + name)
}
