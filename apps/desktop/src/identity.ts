/** The bundle identifier on macOS and the AppUserModelID on Windows. The installers use it too. */
export const APP_ID = 'org.askee.desktop'

/** The COM class that Windows calls when a notification is clicked. Without a fixed one, Electron registers another after each update. */
export const TOAST_ACTIVATOR_CLSID = '{D4AD32CA-ED89-42BA-83C4-D8A5885B946A}'
