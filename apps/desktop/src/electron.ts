/**
 * The subset of Electron's API that the app uses. Declaring it here lets a checkout build without Electron, and keeps the app
 * compatible with both version 9, which the tests use, and the current one, which releases ship.
 */
export interface Electron {
  readonly app: App
  readonly Tray: new (image: NativeImage) => Tray
  readonly Menu: { buildFromTemplate(items: readonly MenuItem[]): Menu }
  readonly BrowserWindow: new (options: WindowOptions) => Window
  readonly Notification: {
    new (options: { title: string; body: string }): { show(): void }
    isSupported(): boolean
  }
  readonly nativeImage: { createFromPath(path: string): NativeImage }
  readonly session: { fromPartition(partition: string): { readonly cookies: Cookies } }
}

export interface Cookies {
  get(filter: { name: string }): Promise<readonly { readonly value: string }[]>
  on(event: 'changed', listener: () => void): unknown
}

export interface App {
  readonly isPackaged: boolean
  isReady(): boolean
  whenReady(): Promise<void>
  requestSingleInstanceLock(): boolean
  setAsDefaultProtocolClient(scheme: string, path?: string, args?: readonly string[]): boolean
  getLocale(): string
  getLoginItemSettings(): { openAtLogin: boolean }
  setLoginItemSettings(settings: { openAtLogin: boolean }): void
  quit(): void
  on(event: 'second-instance', listener: (event: unknown, argv: readonly string[]) => void): unknown
  on(event: 'open-url', listener: (event: Cancellable, url: string) => void): unknown
  on(event: 'window-all-closed' | 'activate', listener: () => void): unknown
}

export interface Cancellable {
  preventDefault(): void
}

export interface NativeImage {
  setTemplateImage(isTemplate: boolean): void
}

export interface Menu {
  /** Opens the menu at the pointer. */
  popup(): void
}

export interface MenuItem {
  readonly label?: string
  readonly type?: 'normal' | 'separator' | 'submenu' | 'checkbox'
  /** A built-in action on the focused window. */
  readonly role?: 'cut' | 'copy' | 'paste'
  readonly enabled?: boolean
  readonly checked?: boolean
  readonly click?: () => void
  readonly submenu?: readonly MenuItem[]
}

export interface Tray {
  setImage(image: NativeImage): void
  setToolTip(text: string): void
  setContextMenu(menu: Menu): void
  on(event: 'click', listener: () => void): unknown
  destroy(): void
}

export interface WindowOptions {
  readonly width: number
  readonly height: number
  readonly minWidth: number
  readonly title: string
  readonly autoHideMenuBar: boolean
  readonly webPreferences: {
    readonly sandbox: boolean
    readonly contextIsolation: boolean
    readonly nodeIntegration: boolean
    readonly webSecurity: boolean
    /** Off by default since version 10. */
    readonly enableRemoteModule: boolean
    /** On by default since version 12. */
    readonly worldSafeExecuteJavaScript: boolean
    readonly partition: string
  }
}

export interface Window {
  readonly webContents: WebContents
  loadURL(url: string): Promise<void>
  show(): void
  focus(): void
  isMinimized(): boolean
  restore(): void
  on(event: 'closed', listener: () => void): unknown
}

/** The target of a right click. */
export interface ContextMenuTarget {
  readonly isEditable: boolean
  readonly selectionText: string
}

export interface WebContents {
  readonly session: {
    setPermissionRequestHandler(
      handler: (
        contents: WebContents,
        permission: string,
        answer: (isGranted: boolean) => void,
        details: { readonly mediaTypes?: readonly string[] },
      ) => void,
    ): void
  }
  getURL(): string
  on(
    event: 'will-navigate' | 'will-redirect' | 'new-window' | 'will-attach-webview',
    listener: (event: Cancellable, url: string) => void,
  ): unknown
  on(event: 'context-menu', listener: (event: unknown, place: ContextMenuTarget) => void): unknown
  /** Since version 12. Older versions emit `new-window` instead. */
  setWindowOpenHandler?(handler: () => { action: 'deny' }): void
}
