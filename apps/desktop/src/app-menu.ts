import type { Messages } from '@askee/dashboard/i18n'
import type { MenuItemConstructorOptions } from 'electron'

/** Replaces Electron's default menu, which has developer tools. Its items also provide the keyboard shortcuts. */
export function buildApplicationMenu(
  { edit, tray }: Messages,
  quit: () => void,
): MenuItemConstructorOptions[] {
  const roles = (...all: NonNullable<MenuItemConstructorOptions['role']>[]) => all.map((role) => ({ role }))
  return [
    {
      label: 'Askee',
      submenu: [
        ...roles('minimize', 'close'),
        { label: tray.quit, accelerator: 'CommandOrControl+Q', click: quit },
      ],
    },
    { label: edit.menu, role: 'editMenu' },
    { label: edit.view, submenu: roles('resetZoom', 'zoomIn', 'zoomOut') },
  ]
}
