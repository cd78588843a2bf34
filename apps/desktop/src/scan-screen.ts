import { systemTimers } from '@askee/core'
import { findAskeeCode } from '@askee/core/pixels'
import type { BrowserWindow, DesktopCapturerSource, Size } from 'electron'
import { decodeQR } from 'qr/decode.js'
import type { ElectronApi } from './electron.ts'

/** How hard the QR decoder tries, and its time limit in milliseconds for each screen. */
const EFFORT = { effort: 8, timeLimit: 3000 }

/** How long a menu or window takes to fade out. Until then it may cover the code. */
const FADE_MS = 300

/** How long the app's windows stay hidden for a dialog that nobody answers. */
const DIALOG_TIMEOUT_MS = 60_000

/**
 * Returns the first invitation in a QR code on any screen; null if there is none, and false if the system forbids screenshots.
 * @param windows the app's own windows, which are hidden meanwhile
 * @param announceDialog called if the desktop is about to ask which screen to share, as it does for each scan under Wayland
 */
export async function scanScreens(
  electron: Pick<ElectronApi, 'desktopCapturer' | 'screen' | 'systemPreferences'>,
  windows: readonly (BrowserWindow | undefined)[],
  announceDialog: () => void,
): Promise<string | null | false> {
  if (
    process.platform === 'darwin' &&
    electron.systemPreferences.getMediaAccessStatus('screen') !== 'granted'
  ) {
    // The attempt fails, but makes macOS ask the user and list Askee in its settings.
    void findInvitation(electron).catch(() => undefined)
    return false
  }
  const covering = windows.filter((window) => window?.isVisible() && !window.isMinimized())
  for (const window of covering) window?.hide()
  try {
    await systemTimers.sleep(FADE_MS)
    if (!isWayland()) return await findInvitation(electron)
    announceDialog()
    // Electron reports a cancelled dialog like any other failure.
    const answered = findInvitation(electron).catch(() => false as const)
    return await Promise.race([answered, systemTimers.sleep(DIALOG_TIMEOUT_MS).then(() => false as const)])
  } finally {
    for (const window of covering) if (!window?.isDestroyed()) window?.show()
  }
}

function isWayland(): boolean {
  const { XDG_SESSION_TYPE, WAYLAND_DISPLAY } = process.env
  return process.platform === 'linux' && XDG_SESSION_TYPE === 'wayland' && WAYLAND_DISPLAY !== undefined
}

/**
 * Takes one screenshot of each screen, and returns the first invitation in a QR code, or null. The screenshots stay in this
 * function. Other codes are ignored, because opening their text would contact the host that they name.
 */
async function findInvitation({
  desktopCapturer,
  screen,
}: Pick<ElectronApi, 'desktopCapturer' | 'screen'>): Promise<string | null> {
  const pixels = (side: 'width' | 'height'): number =>
    Math.round(Math.max(...screen.getAllDisplays().map(({ size, scaleFactor }) => size[side] * scaleFactor)))
  const thumbnailSize = { width: pixels('width'), height: pixels('height') }
  const sources =
    desktopCapturer?.getSources({ types: ['screen'], thumbnailSize }) ?? captureInElectron9(thumbnailSize)
  for (const { thumbnail } of await sources) {
    // The bitmap is BGRA. Swapping red and blue makes no difference to a black and white code.
    const image = { ...thumbnail.getSize(), data: thumbnail.toBitmap() }
    const text = findAskeeCode(image, (pointsOnDetect) =>
      decodeQR(image, { format: 'RGBA', ...EFFORT, pointsOnDetect }),
    )
    if (text !== undefined && /^askee:|#askee/i.test(text)) return text
  }
  return null
}

/** Electron 9, which the tests use, has no `desktopCapturer` in the main process, only the binding behind it. */
function captureInElectron9(size: Size): Promise<DesktopCapturerSource[]> {
  const capturer = Reflect.get(process, 'electronBinding')('desktop_capturer').createDesktopCapturer()
  return new Promise((resolve, reject) => {
    capturer.emit = (name: string, _event: unknown, result: DesktopCapturerSource[]) =>
      name === 'finished' ? resolve(result) : reject(new Error(String(result)))
    capturer.startHandling(false, true, size, false)
  })
}
