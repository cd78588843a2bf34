import type * as Main from 'electron/main'

/** The part of Electron's API that the app uses. It is passed in, so that unit tests can run without Electron. */
export type ElectronApi = Pick<
  typeof Main,
  | 'app'
  | 'BrowserWindow'
  | 'desktopCapturer'
  | 'dialog'
  | 'ipcMain'
  | 'Menu'
  | 'Notification'
  | 'screen'
  | 'session'
  | 'systemPreferences'
  | 'Tray'
> & { readonly nativeImage: typeof import('electron/common').nativeImage }
