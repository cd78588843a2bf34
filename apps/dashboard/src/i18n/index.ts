import { shortNodeId } from '@askee/core/text'
import { getPreference, setPreference } from '../preferences.ts'
import { type Catalog, createMessages } from './catalog.ts'
import common from './en/common.json' with { type: 'json' }
import join from './en/join.json' with { type: 'json' }
import machine from './en/machine.json' with { type: 'json' }
import researcher from './en/researcher.json' with { type: 'json' }
import squares from './en/squares.json' with { type: 'json' }
import status from './en/status.json' with { type: 'json' }
import tray from './en/tray.json' with { type: 'json' }
import volunteer from './en/volunteer.json' with { type: 'json' }
import { createFormatters } from './formats.ts'
import { type Language, selectLanguage } from './languages.ts'
import type { CommonMessages } from './types/common.ts'
import type { JoinMessages } from './types/join.ts'
import type { MachineMessages } from './types/machine.ts'
import type { ResearcherMessages } from './types/researcher.ts'
import type { SquaresMessages } from './types/squares.ts'
import type { StatusMessages } from './types/status.ts'
import type { TrayMessages } from './types/tray.ts'
import type { VolunteerMessages } from './types/volunteer.ts'

export { lookUp } from './catalog.ts'
export { shortNodeId as shortId }

/** The page's language. `setLanguage` changes it. */
export const language: Language = selectLanguage([getPreference('language'), ...navigator.languages])
export const {
  bytes,
  clockTime,
  count,
  day,
  delay,
  duration,
  energy,
  hours,
  megabytes,
  moment,
  roughSpan,
  span,
} = createFormatters(language)

let translation: Catalog = {}

/** Downloads the translation. Messages are English until then, and if it fails, so do not read them on import. */
export async function loadTranslation(catalog = 'messages'): Promise<void> {
  if (language === 'en') return
  translation = await fetch(`${catalog}-${language}.json`)
    .then((response) => (response.ok ? response.json() : {}))
    .catch(() => ({}))
}

/** Returns the messages of an English catalog in the page's language. */
export function defineMessages<Messages>(english: Catalog): Messages {
  return createMessages(english, language, () => translation)
}

export const messages = defineMessages<
  CommonMessages &
    JoinMessages &
    MachineMessages &
    ResearcherMessages &
    SquaresMessages &
    StatusMessages &
    TrayMessages &
    VolunteerMessages
>({ ...common, ...join, ...machine, ...researcher, ...squares, ...status, ...tray, ...volunteer })

export function setLanguage(next: Language): void {
  setPreference('language', next)
  location.reload()
}

/** A requester's name is its own claim, so it is shown in quotation marks. */
export function requesterName(name: string | null): string {
  return name === null ? messages.somebody : messages.quoted(name)
}

/** What the window calls another computer: its name, or else the end of its ID. */
export function computerName(node: string, name?: string | null): string {
  return name || messages.node.computer(shortNodeId(node))
}
