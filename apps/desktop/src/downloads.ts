import { dirname } from 'node:path'
import { availableDiskBytes } from '@askee/core'
import type { Session } from 'electron'

/**
 * Cancels a download of the window, such as a record, if it would take the disk's reserve. Chromium then deletes the partial file.
 * The page cannot check this itself, because it never learns where the user saves the file.
 */
export function protectDiskReserve(session: Pick<Session, 'on'>, onCancel: (path: string) => void): void {
  session.on('will-download', (_event, item) => {
    const check = (): void => {
      // Empty until the user has answered the dialog.
      const path = item.getSavePath()
      const remaining = Math.max(0, item.getTotalBytes() - item.getReceivedBytes())
      if (path === '' || availableDiskBytes(dirname(path)) >= remaining) return
      item.off('updated', check)
      item.cancel()
      onCancel(path)
    }
    item.on('updated', check)
  })
}
