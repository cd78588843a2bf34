import type { DesktopBridge, DesktopSettingsChange } from '@askee/dashboard/desktop'
import type { IpcMain } from 'electron'

/**
 * Answers the calls that `preload.ts` forwards from a page.
 * @param isAgentPage whether a URL belongs to the agent's page; any other page is refused
 */
export function serveBridge(
  ipcMain: Pick<IpcMain, 'handle'>,
  isAgentPage: (url: string) => boolean,
  bridge: DesktopBridge,
): void {
  const handlers: Record<keyof DesktopBridge, (argument: unknown) => Promise<unknown>> = {
    settings: () => bridge.settings(),
    setSettings: (change) => bridge.setSettings(parseChange(change)),
    scanScreen: () => bridge.scanScreen(),
    selfTest: async () => bridge.selfTest?.(),
    openWindow: (screen) => bridge.openWindow(parseScreen(screen)),
  }
  for (const [channel, handler] of Object.entries(handlers)) {
    ipcMain.handle(channel, async ({ sender }, argument: unknown) => {
      if (!isAgentPage(sender.getURL())) throw new Error("only the agent's page may call the app")
      return handler(argument)
    })
  }
}

function parseChange(change: unknown): DesktopSettingsChange {
  const { startAtLogin, notifications } = Object(change) as Record<string, unknown>
  return {
    ...(typeof startAtLogin === 'boolean' && { startAtLogin }),
    ...(typeof notifications === 'boolean' && { notifications }),
  }
}

function parseScreen(screen: unknown): string {
  if (typeof screen === 'string' && /^[\w/-]{1,100}$/.test(screen)) return screen
  throw new Error('expected the name of a screen')
}
