/** The messages that the desktop app needs, in all languages. */
import { createMessages } from './catalog.ts'
import type { Language } from './languages.ts'
import type { AlarmsMessages } from './types/alarms.ts'
import type { CommonMessages } from './types/common.ts'
import { DESKTOP_CATALOGS } from './types/desktop-catalogs.ts'
import type { StatusMessages } from './types/status.ts'
import type { TrayMessages } from './types/tray.ts'

export { describeAlarm } from './alarm-text.ts'
export { createFormatters } from './formats.ts'
export { type Language, selectLanguage } from './languages.ts'
export {
  describeTransfer,
  describeWorkState,
  formatTransferProgress,
  type StatusText,
} from './status-text.ts'

export type Messages = AlarmsMessages & CommonMessages & StatusMessages & TrayMessages

export function getMessages(language: Language): Messages {
  return createMessages(DESKTOP_CATALOGS.en, language, () => DESKTOP_CATALOGS[language])
}
