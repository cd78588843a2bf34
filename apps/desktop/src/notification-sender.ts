import { systemTimers } from '@askee/core'
import type { ElectronApi } from './electron.ts'
import type { Notice } from './notifications.ts'
import type { TrayAction } from './tray/items.ts'

/** Not every failure is reported, so a notification that has not appeared after this time counts as not shown. */
const SHOW_TIMEOUT_MS = 10_000

export interface NotificationSender {
  /** Resolves to whether the system has shown the notice. */
  send(notice: Notice): Promise<boolean>
  /** Whether the system refused the last notice. */
  isBlocked(): boolean
  /** Removes the notices that are still on the screen. */
  closeAll(): void
}

export function createNotificationSender(
  { Notification }: Pick<ElectronApi, 'Notification'>,
  handlers: { onAction(act: TrayAction): void; onOutcome(): void },
): NotificationSender {
  /** The latest notifications. The references keep their click handlers alive. */
  let latest: readonly InstanceType<ElectronApi['Notification']>[] = []
  let isBlocked = false
  const show = ({ title, body, act }: Notice): Promise<boolean> =>
    new Promise((resolve) => {
      if (!Notification.isSupported()) return resolve(false)
      // Notification servers on Linux read the body as markup.
      const notification = new Notification({ title, body: body.replace(/</g, '‹').replace(/>/g, '›') })
      latest = [...latest.slice(-15), notification]
      if (act !== undefined) notification.on('click', () => handlers.onAction(act))
      notification.on('show', () => resolve(true)).on('failed', () => resolve(false))
      systemTimers.after(SHOW_TIMEOUT_MS, () => resolve(false))
      notification.show()
    })
  return {
    async send(notice) {
      process.stderr.write(`${notice.title} ${notice.body}\n`)
      const isShown = await show(notice)
      isBlocked = !isShown
      handlers.onOutcome()
      return isShown
    },
    isBlocked: () => isBlocked,
    closeAll() {
      for (const notification of latest) notification.close()
    },
  }
}
