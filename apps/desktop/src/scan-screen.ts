import type { DesktopCapturerSource, Size } from 'electron'
import { decodeQR } from 'qr/decode.js'
import type { ElectronApi } from './electron.ts'

/** How hard the QR decoder tries, and its time limit in milliseconds for each screen. */
const EFFORT = { effort: 8, timeLimit: 3000 }

/**
 * Takes one screenshot of each screen, and returns the first invitation in a QR code, or null. The screenshots stay in this
 * function. Other codes are ignored, because opening their text would contact the host that they name.
 */
export async function scanScreens({
  desktopCapturer,
  screen,
}: Pick<ElectronApi, 'desktopCapturer' | 'screen'>): Promise<string | null> {
  const pixels = (side: 'width' | 'height'): number =>
    Math.round(Math.max(...screen.getAllDisplays().map(({ size, scaleFactor }) => size[side] * scaleFactor)))
  const thumbnailSize = { width: pixels('width'), height: pixels('height') }
  const sources =
    desktopCapturer?.getSources({ types: ['screen'], thumbnailSize }) ?? captureInElectron9(thumbnailSize)
  for (const { thumbnail } of await sources) {
    try {
      // The bitmap is BGRA. Swapping red and blue makes no difference to a black and white code.
      const image = { ...thumbnail.getSize(), data: thumbnail.toBitmap() }
      const text = decodeQR(image, { format: 'RGBA', ...EFFORT })
      if (/^askee:|#askee/i.test(text)) return text
    } catch {
      // This screen shows no readable code.
    }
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
