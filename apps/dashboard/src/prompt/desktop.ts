/** The settings that the desktop app stores. */
export interface DesktopSettings {
  /** Whether the app starts at login. Null if it cannot, because it runs from a checkout. */
  readonly startAtLogin: boolean | null
  /** Whether the user has ever chosen `startAtLogin`. Until then, a consent screen proposes it. */
  readonly isLoginAnswered: boolean
  readonly notifications: boolean
  /** Whether the system refused the last notification. */
  readonly isBlocked?: boolean
}

export interface SelfTestCheck {
  readonly name: string
  readonly status: 'passed' | 'failed' | 'unchecked'
  readonly detail: string
}

/** The output of `askee self-test --json`. */
export interface SelfTestReport {
  readonly checks: readonly SelfTestCheck[]
  /** The path of the saved report. */
  readonly file: string
}

export interface DesktopSettingsChange {
  readonly startAtLogin?: boolean
  readonly notifications?: boolean
}

/** What the desktop app offers to the agent's page, as `window.askeeDesktop`. */
export interface DesktopBridge {
  settings(): Promise<DesktopSettings>
  setSettings(change: DesktopSettingsChange): Promise<DesktopSettings>
  /**
   * Returns the invitation in a QR code on any screen; null if there is none, and false if the system forbids screenshots.
   * The page never receives the screenshot.
   */
  scanScreen(): Promise<string | null | false>
  /** Runs the self-test. An older app lacks it. */
  selfTest?(): Promise<SelfTestReport>
  /** Shows a screen, such as `consent/ID`, in the main window. */
  openWindow(screen: string): Promise<void>
}

/** Undefined in a browser. */
export const desktop = (globalThis as { askeeDesktop?: DesktopBridge }).askeeDesktop
