import { getMessages, selectLanguage } from '@askee/dashboard/i18n'
import type { ElectronApi } from './electron.ts'

/** Whether macOS runs the app from its disk image or from a random folder. That path is gone at the next log-in. */
export function isTemporaryLocation(executable: string): boolean {
  return /\/AppTranslocation\/|^\/Volumes\/Askee[^/]*\//.test(executable)
}

/** Offers to move the app to the Applications folder. Resolves to true if Electron now restarts it from there. */
export async function offerMove({ app, dialog }: Pick<ElectronApi, 'app' | 'dialog'>): Promise<boolean> {
  await app.whenReady()
  const { tray, failed } = getMessages(selectLanguage([app.getLocale()]))
  const question = { message: tray.move, detail: tray.moveWhy, buttons: [tray.moveNow, tray.notNow] }
  const { response } = await dialog.showMessageBox({ ...question, defaultId: 0, cancelId: 1 })
  try {
    return response === 0 && app.moveToApplicationsFolder()
  } catch (error) {
    dialog.showErrorBox(failed, (error as Error).message)
    return false
  }
}
