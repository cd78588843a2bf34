/** The settings that the desktop app stores. */
export interface DesktopSettings {
  /** Whether the app starts at login. Null if it cannot, because it runs from a checkout. */
  readonly startAtLogin: boolean | null
  /** Whether the user has ever chosen `startAtLogin`. Until then, a consent screen proposes it. */
  readonly isLoginAnswered: boolean
  readonly notifications: boolean
}

export interface DesktopSettingsChange {
  readonly startAtLogin?: boolean
  readonly notifications?: boolean
}

/** What the desktop app offers to the agent's page, as `window.askeeDesktop`. */
export interface DesktopBridge {
  settings(): Promise<DesktopSettings>
  setSettings(change: DesktopSettingsChange): Promise<DesktopSettings>
  /** Returns the invitation in a QR code on any screen, or null. The page never receives the screenshot. */
  scanScreen(): Promise<string | null>
  /** Shows a screen, such as `consent/ID`, in the main window. */
  openWindow(screen: string): Promise<void>
}

/** Undefined in a browser. */
export const desktop = (globalThis as { askeeDesktop?: DesktopBridge }).askeeDesktop
