import { join } from 'node:path'
import type { Menu, MenuItemConstructorOptions, Point } from 'electron'
import type { ElectronApi } from '../electron.ts'
import type { TrayAction, TrayItem } from './items.ts'
import type { TrayModel } from './model.ts'
import { hasPanel, waitForPanel } from './panel.ts'

/** The icon in the system's tray. */
export interface TrayView {
  draw(model: TrayModel): void
  /** The icon's position, or else where the menu was last used: Linux does not report the position. */
  position(): Point | undefined
  menu(): Menu | undefined
  /** Whether the image of the current icon could be read. */
  hasImage(): boolean
}

/** @param pictures the folder of the icons */
export function createTrayView(
  { Tray, Menu, nativeImage, screen }: ElectronApi,
  pictures: string,
  handlers: { onClick(): void; onAction(act: TrayAction): void },
): TrayView {
  const picture = (name: string) => {
    const image = nativeImage.createFromPath(join(pictures, `${name}.png`))
    image.setTemplateImage(true)
    return image
  }
  const createTray = (icon: string) => {
    const created = new Tray(picture(icon))
    // On macOS, the click that opens the menu emits this event too.
    if (process.platform !== 'darwin') created.on('click', handlers.onClick)
    return created
  }
  // Electron registers an icon only once, so one that was created before the panel would never appear.
  if (hasPanel() === false)
    void waitForPanel().then(() => {
      tray.destroy()
      tray = createTray(shownIcon || 'stopped')
      tray.setToolTip(shownTip)
      tray.setContextMenu(menu ?? null)
    })
  let tray = createTray('stopped')
  let menu: Menu | undefined
  let shownIcon = ''
  let hasImage = false
  let drawn = ''
  let shownTip = ''
  let lastUsedAt: Point | undefined

  const menuItem = (item: TrayItem): MenuItemConstructorOptions => {
    if (item.type === 'line') return { type: 'separator' }
    // Electron treats a single & as a mnemonic marker.
    const label = item.label.replace(/&/g, '&&')
    if (item.type === 'text') return { label, enabled: false }
    if (item.type === 'more') return { label, submenu: item.items.map(menuItem) }
    const { act, isChecked } = item
    const click = (): void => {
      lastUsedAt = screen.getCursorScreenPoint()
      // Electron has toggled the checkbox, and the next drawing must correct it if the action fails.
      if (isChecked !== undefined) drawn = ''
      handlers.onAction(act)
    }
    return isChecked === undefined ? { label, click } : { label, click, type: 'checkbox', checked: isChecked }
  }
  return {
    draw({ tip, ...model }) {
      if (tip !== shownTip) tray.setToolTip(tip)
      shownTip = tip
      if (model.icon !== shownIcon) {
        const image = picture(model.icon)
        hasImage = !image.isEmpty()
        tray.setImage(image)
      }
      shownIcon = model.icon
      // Replacing the menu would close it if it is open.
      if (JSON.stringify(model.items) === drawn) return
      drawn = JSON.stringify(model.items)
      menu = Menu.buildFromTemplate(model.items.map(menuItem))
      tray.setContextMenu(menu)
    },
    menu: () => menu,
    hasImage: () => hasImage,
    position() {
      const { x, y, width } = tray.getBounds()
      return width > 0 ? { x, y } : lastUsedAt
    },
  }
}
