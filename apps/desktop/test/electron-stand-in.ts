/**
 * A stand-in for Electron's main process. It follows Electron's source for each system, in the files named below, and has never
 * been compared with a running Electron on Windows or macOS.
 */
import { EventEmitter } from 'node:events'
import type { MenuItemConstructorOptions } from 'electron'
import { encodeQR } from 'qr'
import { vi } from 'vitest'
import type { ElectronApi } from '../src/electron.ts'

const SCALE = 4

export function createElectronStandIn(platform: NodeJS.Platform, folder: string) {
  /** What the system and its user do and see. */
  const system = {
    hasQuit: false,
    exitCode: undefined as number | undefined,
    errors: [] as string[],
    mayNotify: true,
    hasAskedToNotify: false,
    mayRecordScreen: true,
    hasAskedToRecord: false,
    /** Resolves when the user has answered Wayland's dialog for screen sharing. */
    screenDialog: Promise.resolve(),
    codeOnScreen: 'askee://join/abc',
    language: undefined as string | undefined,
    cookieReads: 0,
    dialogAnswer: 0,
    activationPolicy: 'regular',
    /** Windows' Run key, and whether the user has switched the entry off in the settings. */
    runKey: { isSet: false, isDisabled: false },
    notices: [] as string[],
    windows: [] as BrowserWindow[],
    icons: [] as EventEmitter[],
    trayMenu: [] as MenuItemConstructorOptions[],
    applicationMenu: [] as MenuItemConstructorOptions[],
    /** tray_icon_cocoa.mm emits `click` also when the click opens the menu. Elsewhere the menu has a button of its own. */
    clickTray: (): void => void tray?.emit('click'),
  }
  let tray: EventEmitter | undefined

  const app = Object.assign(new EventEmitter(), {
    isPackaged: true,
    commandLine: { appendSwitch: vi.fn() },
    requestSingleInstanceLock: () => true,
    whenReady: async () => undefined,
    getLocale: () => 'en-GB',
    getPath: () => folder,
    setPath: vi.fn(),
    setAppUserModelId: vi.fn(),
    setToastActivatorCLSID: vi.fn(),
    setAsDefaultProtocolClient: vi.fn(),
    moveToApplicationsFolder: vi.fn(() => true),
    setActivationPolicy(policy: string) {
      system.activationPolicy = policy
    },
    // browser_win.cc reads `openAtLogin` from the Run key alone, and parses the path as a command line for the other field.
    getLoginItemSettings: ({ path = process.execPath } = {}) => ({
      openAtLogin: system.runKey.isSet,
      executableWillLaunchAtLogin: system.runKey.isSet && !system.runKey.isDisabled && /^"|^\S+$/.test(path),
    }),
    setLoginItemSettings({ openAtLogin }: { openAtLogin: boolean }) {
      system.runKey = { isSet: openAtLogin, isDisabled: false }
    },
    exit(code: number) {
      system.exitCode = code
    },
    // Cmd+Q, the Dock and a log-out reach Browser::Quit through `terminate:` (electron_application.mm), as signals do.
    quit() {
      const preventDefault = vi.fn()
      app.emit('before-quit', { preventDefault })
      system.hasQuit ||= preventDefault.mock.calls.length === 0
    },
  })

  const session = Object.assign(new EventEmitter(), {
    spellChecker: { isEnabled: true, languages: ['en-GB'] },
    setSpellCheckerEnabled(isEnabled: boolean) {
      this.spellChecker.isEnabled = isEnabled
    },
    setSpellCheckerLanguages(languages: string[]) {
      this.spellChecker.languages = languages
    },
    setPermissionRequestHandler: vi.fn(),
    cookies: Object.assign(new EventEmitter(), {
      async get() {
        system.cookieReads++
        return system.language === undefined ? [] : [{ value: system.language }]
      },
    }),
  })
  const fromPartition = () => {
    app.emit('session-created', session)
    return session
  }

  class BrowserWindow extends EventEmitter {
    url = ''
    #isVisible = true
    readonly webContents = Object.assign(new EventEmitter(), {
      session: fromPartition(),
      getURL: (): string => this.url,
    })
    constructor() {
      super()
      system.windows.push(this)
    }
    async loadURL(url: string) {
      this.url = url
    }
    show() {
      this.#isVisible = true
    }
    hide() {
      this.#isVisible = false
    }
    close() {
      system.windows = system.windows.filter((one) => one !== this)
      this.emit('closed')
    }
    readonly isVisible = () => this.#isVisible
    readonly isMinimized = () => false
    readonly isDestroyed = () => !system.windows.includes(this)
    readonly focus = vi.fn()
  }

  class Notification extends EventEmitter {
    readonly #title: string
    constructor({ title }: { title: string }) {
      super()
      this.#title = title
    }
    // notification_presenter_mac.mm requests the permission when the presenter is created.
    static isSupported(): boolean {
      system.hasAskedToNotify = true
      return true
    }
    // cocoa_notification.mm and windows_toast_notification.cc report a refusal. On Linux, Electron 9 only logs it.
    show() {
      if (system.mayNotify) system.notices.push(this.#title)
      if (system.mayNotify || platform !== 'linux')
        queueMicrotask(() => this.emit(system.mayNotify ? 'show' : 'failed'))
    }
  }

  class Tray extends EventEmitter {
    constructor() {
      super()
      tray = this
      system.icons.push(this)
    }
    destroy() {
      system.icons = system.icons.filter((one) => one !== this)
      system.trayMenu = []
    }
    readonly setImage = vi.fn()
    readonly setToolTip = vi.fn()
    readonly getBounds = () => ({ x: 0, y: 0, width: 16 })
    setContextMenu(menu: MenuItemConstructorOptions[]) {
      system.trayMenu = menu
    }
  }

  /** A screenshot that shows the code unless a window covers it. electron_api_desktop_capturer.cc fails without permission. */
  const getSources = async () => {
    system.hasAskedToRecord = true
    await system.screenDialog
    if (!system.mayRecordScreen) throw new Error('Failed to get sources.')
    const rows = encodeQR(system.codeOnScreen, 'raw', { border: 4 })
    const size = rows.length * SCALE
    const isCovered = system.windows.some((window) => window.isVisible())
    const bitmap = Uint8Array.from({ length: 4 * size * size }, (_, at) => {
      const isDark = rows[Math.floor(at / 4 / size / SCALE)]?.[Math.floor(((at / 4) % size) / SCALE)]
      return isDark && !isCovered && at % 4 < 3 ? 0 : 255
    })
    return [{ thumbnail: { getSize: () => ({ width: size, height: size }), toBitmap: () => bitmap } }]
  }

  const size = { width: 1280, height: 800 }
  const display = { size, scaleFactor: 1, workArea: { x: 0, y: 0, ...size } }
  const electron = {
    ...{ app, BrowserWindow, Notification, Tray },
    desktopCapturer: { getSources },
    dialog: {
      showErrorBox: (_title: string, text: string) => system.errors.push(text),
      showMessageBox: async () => ({ response: system.dialogAnswer }),
    },
    ipcMain: { handle: vi.fn() },
    Menu: {
      buildFromTemplate: (template: MenuItemConstructorOptions[]) => template,
      setApplicationMenu(menu: MenuItemConstructorOptions[]) {
        system.applicationMenu = menu
      },
    },
    nativeImage: { createFromPath: () => ({ setTemplateImage: vi.fn(), isEmpty: () => false }) },
    screen: { getAllDisplays: () => [display], getDisplayNearestPoint: () => display },
    session: { fromPartition },
    systemPreferences: { getMediaAccessStatus: () => (system.mayRecordScreen ? 'granted' : 'denied') },
  }
  return { electron: electron as unknown as ElectronApi, app, session, system }
}
