import type { Messages } from '@askee/dashboard/i18n'
import type { ContextMenuParams, MenuItemConstructorOptions } from 'electron'

/** The window's context menu. Electron has none by default, and users paste links with the mouse. */
export function buildEditMenu(
  { edit }: Messages,
  { isEditable, selectionText }: Pick<ContextMenuParams, 'isEditable' | 'selectionText'>,
): MenuItemConstructorOptions[] {
  const copy = { label: edit.copy, role: 'copy' } as const
  if (isEditable) return [{ label: edit.cut, role: 'cut' }, copy, { label: edit.paste, role: 'paste' }]
  return selectionText.trim() === '' ? [] : [copy]
}
