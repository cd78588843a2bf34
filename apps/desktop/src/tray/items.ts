import type { AlarmAnswer, PauseRequest } from '@askee/client'
import type { DesktopSettingsChange } from '@askee/dashboard/desktop'

/** An action that a menu item triggers. */
export type TrayAction =
  | { readonly type: 'pause'; readonly request: PauseRequest }
  /** `quit` closes the agent and the app, and `hide` only the app. */
  | { readonly type: 'resume' | 'run-anyway' | 'finish' | 'start' | 'repair' | 'scan' | 'quit' | 'hide' }
  /** Shows a screen in the main window, or in the small window at the tray. */
  | { readonly type: 'open' | 'prompt'; readonly screen: string }
  | { readonly type: 'revoke' | 'continue' | 'dismiss' | 'decline'; readonly consent: string }
  | { readonly type: 'answer'; readonly alarm: string; readonly answer: AlarmAnswer }
  | { readonly type: 'rules'; readonly change: { quiet: boolean } | { pluggedInOnly: boolean } }
  | { readonly type: 'settings'; readonly change: DesktopSettingsChange }

export type TrayItem =
  | { readonly type: 'line' }
  | { readonly type: 'text'; readonly label: string }
  | { readonly type: 'act'; readonly label: string; readonly act: TrayAction; readonly isChecked?: boolean }
  | { readonly type: 'more'; readonly label: string; readonly items: readonly TrayItem[] }
