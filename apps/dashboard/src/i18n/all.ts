/** The messages that the desktop app needs, in all languages. */
import { type Catalog, createMessages } from './catalog.ts'
import deCommon from './de/common.json' with { type: 'json' }
import deStatus from './de/status.json' with { type: 'json' }
import deTray from './de/tray.json' with { type: 'json' }
import enCommon from './en/common.json' with { type: 'json' }
import enStatus from './en/status.json' with { type: 'json' }
import enTray from './en/tray.json' with { type: 'json' }
import esCommon from './es/common.json' with { type: 'json' }
import esStatus from './es/status.json' with { type: 'json' }
import esTray from './es/tray.json' with { type: 'json' }
import frCommon from './fr/common.json' with { type: 'json' }
import frStatus from './fr/status.json' with { type: 'json' }
import frTray from './fr/tray.json' with { type: 'json' }
import type { Language } from './languages.ts'
import ptCommon from './pt/common.json' with { type: 'json' }
import ptStatus from './pt/status.json' with { type: 'json' }
import ptTray from './pt/tray.json' with { type: 'json' }
import type { CommonMessages } from './types/common.ts'
import type { StatusMessages } from './types/status.ts'
import type { TrayMessages } from './types/tray.ts'
import zhCommon from './zh/common.json' with { type: 'json' }
import zhStatus from './zh/status.json' with { type: 'json' }
import zhTray from './zh/tray.json' with { type: 'json' }

export { createFormatters } from './formats.ts'
export { selectLanguage } from './languages.ts'
export { describeWorkState, type StatusText } from './status-text.ts'

export type Messages = CommonMessages & StatusMessages & TrayMessages

const CATALOGS: Readonly<Record<Language, Catalog>> = {
  en: { ...enCommon, ...enStatus, ...enTray },
  de: { ...deCommon, ...deStatus, ...deTray },
  es: { ...esCommon, ...esStatus, ...esTray },
  fr: { ...frCommon, ...frStatus, ...frTray },
  pt: { ...ptCommon, ...ptStatus, ...ptTray },
  zh: { ...zhCommon, ...zhStatus, ...zhTray },
}

export function getMessages(language: Language): Messages {
  return createMessages(CATALOGS.en, language, () => CATALOGS[language])
}
