import { realpathSync, statSync } from 'node:fs'
import { dirname } from 'node:path'
import { isMissing } from '@askee/client'
import { orUndefined } from '@askee/core'

/**
 * Records which drive holds a folder. Returns a function that tests whether the folder's path has since come to lead to another
 * drive or to none, as after an unmount. A move leaves the folder's parent on its drive.
 */
export function trackDrive(folder: string): () => boolean {
  const path = orUndefined(() => realpathSync(folder))
  const device = path === undefined ? undefined : deviceOf(path)
  return () => {
    if (path === undefined || device === undefined) return false
    let existing = path
    while (isMissing(existing)) {
      if (dirname(existing) === existing) return true
      existing = dirname(existing)
    }
    // A drive that only does not answer may recover.
    return (deviceOf(existing) ?? device) !== device
  }
}

function deviceOf(path: string): bigint | undefined {
  return orUndefined(() => statSync(path, { bigint: true }).dev)
}
