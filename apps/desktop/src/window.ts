import type { ControlClient } from '@askee/client'
import type { Messages, StatusText } from '@askee/dashboard/i18n'
import type { BrowserWindowConstructorOptions, BrowserWindow as Window } from 'electron'
import { buildEditMenu } from './edit-menu.ts'
import type { ElectronApi } from './electron.ts'
import { buildNoticeUrl, NOTICE_BUTTON_URL } from './notice-page.ts'
import { isPermissionAllowed, mayNavigate } from './window-policy.ts'

/** The window's storage partition. It is persistent because it holds the language and theme. */
export const STORAGE_PARTITION = 'persist:askee'

/** A window that shows the agent's page. It is destroyed when closed, to free its memory. */
export interface AgentWindow {
  /** Shows a static notice while the agent is unavailable. Does nothing if the dashboard is already open. */
  say(sentence: StatusText, button?: { readonly label: string; onPress(): void }): void
  /** Opens or focuses the window, and navigates to the named dashboard screen. */
  open(screen: string): Promise<void>
  /** Call this after the agent restarts. Reloads an open window if the agent's port has changed. */
  follow(): Promise<void>
  isOpen(): boolean
  /** Electron's window, while it is open. */
  current(): Window | undefined
  showsNotice(): boolean
  /** Whether this window is open and `url` belongs to the agent's page in it. */
  showsPage(url: string): boolean
}

export interface AgentWindowInit {
  /** Returns the messages in the current language. */
  messages(): Messages
  /** Returns the size and position for a new window. */
  frame(): BrowserWindowConstructorOptions
  /** Path of the script that gives the page its bridge to the app. */
  readonly preload: string
  /** Called after the window has opened or closed. */
  onToggle?(): void
}

export function createAgentWindow(
  { BrowserWindow, Menu }: ElectronApi,
  client: ControlClient,
  { messages, frame, preload, onToggle }: AgentWindowInit,
): AgentWindow {
  let window: Window | undefined
  /** The URL of the agent's page. Empty until the window has opened that page. */
  let page = ''
  let onPress: (() => void) | undefined
  const ensureWindow = (): Window => {
    if (window !== undefined) return window
    const created = createGuardedWindow(BrowserWindow, frame(), preload, () => page)
    created.webContents.on('context-menu', (_event, place) => {
      const items = buildEditMenu(messages(), place)
      if (items.length > 0) Menu.buildFromTemplate(items).popup()
    })
    created.webContents.on('will-navigate', (_event, url) => {
      if (page === '' && url === NOTICE_BUTTON_URL) onPress?.()
    })
    created.on('closed', () => {
      window = undefined
      page = ''
      onToggle?.()
    })
    window = created
    onToggle?.()
    return created
  }
  return {
    isOpen: () => window !== undefined,
    current: () => window,
    showsNotice: () => window !== undefined && page === '',
    showsPage: (url) => mayNavigate(url, page),
    say(sentence, button) {
      onPress = button?.onPress
      // Another page may replace the notice before it has loaded.
      if (page === '')
        void ensureWindow()
          .loadURL(buildNoticeUrl(sentence, button?.label))
          .catch(() => undefined)
    },
    async open(screen) {
      // A login code works only once, so an open window logs in again.
      const { url } = await client.openWindow()
      const opened = ensureWindow()
      page = `${url}&to=${screen}`
      await load(opened, page)
      if (opened.isMinimized()) opened.restore()
      opened.show()
      opened.focus()
    },
    async follow() {
      if (window === undefined || page === '') return
      const { url } = await client.openWindow()
      if (mayNavigate(url, page)) return
      const screen = new URL(window.webContents.getURL()).hash.slice(1)
      page = `${url}&to=${screen}`
      await load(window, page)
    },
  }
}

/** Names and numbers of the harmless load errors that occur when another navigation interrupts a page load. */
const IGNORED_LOAD_ERRORS: readonly unknown[] = ['ERR_FAILED', -2, 'ERR_ABORTED', -3]
/**
 * Safe values for two options whose defaults are unsafe in Electron 9, the version that the tests use. Current versions
 * of Electron no longer have these options.
 */
const OLD_PREFERENCES: object = { enableRemoteModule: false, worldSafeExecuteJavaScript: true }

/** Loads a URL in the window. Errors omit the URL, because it contains a login code. */
async function load(window: Window, url: string): Promise<void> {
  try {
    await window.loadURL(url)
  } catch (error) {
    // A renderer that dies at launch gives ERR_FAILED too. Closing the blank window lets the next attempt start afresh.
    if (!window.isDestroyed() && window.webContents.isCrashed()) {
      window.destroy()
      throw new Error('The window crashed. Install Askee again, or open it in your browser with: askee ui')
    }
    // The code can be empty.
    const { code, errno } = error as { code?: string; errno?: number }
    if (IGNORED_LOAD_ERRORS.includes(code || errno)) return
    throw new Error(`The window cannot open the page of the agent: ${code || errno}`)
  }
}

/** Creates a sandboxed window that can show only the agent's page. The function `page` returns that page's current URL. */
function createGuardedWindow(
  BrowserWindow: ElectronApi['BrowserWindow'],
  frame: BrowserWindowConstructorOptions,
  preload: string,
  page: () => string,
): Window {
  const window = new BrowserWindow({
    ...frame,
    minWidth: 360,
    title: 'Askee',
    autoHideMenuBar: true,
    webPreferences: {
      sandbox: true,
      contextIsolation: true,
      nodeIntegration: false,
      webSecurity: true,
      spellcheck: false,
      ...OLD_PREFERENCES,
      partition: STORAGE_PARTITION,
      preload,
    },
  })
  const { webContents } = window
  webContents.session.setPermissionRequestHandler((contents, permission, answer, details) => {
    const wantsAudio = 'mediaTypes' in details && details.mediaTypes?.includes('audio')
    answer(isPermissionAllowed(wantsAudio ? 'audio' : permission, contents.getURL(), page()))
  })
  const stay = (event: { preventDefault(): void }, url: string): void => {
    if (!mayNavigate(url, page())) event.preventDefault()
  }
  webContents.on('will-navigate', stay)
  webContents.on('will-redirect', stay)
  webContents.on('will-attach-webview', (event) => event.preventDefault())
  // Electron 9 has the event instead of the handler.
  const emitter: NodeJS.EventEmitter = webContents
  emitter.on('new-window', (event) => event.preventDefault())
  webContents.setWindowOpenHandler?.(() => ({ action: 'deny' }))
  return window
}
