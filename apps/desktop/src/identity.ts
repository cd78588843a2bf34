/** The bundle identifier on macOS and the AppUserModelID on Windows. The installers use it too. */
export const APP_ID = 'org.askee.desktop'
