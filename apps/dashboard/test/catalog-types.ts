// Generated from languages.json by `npm run messages` in apps/dashboard.
// biome-ignore-all format: generated
// biome-ignore-all assist/source/organizeImports: generated
import type en_machine from '../src/i18n/en/machine.json'
import type en_researcher from '../src/i18n/en/researcher.json'
import type en_status from '../src/i18n/en/status.json'
import type en_volunteer from '../src/i18n/en/volunteer.json'
import type de_machine from '../src/i18n/de/machine.json'
import type de_researcher from '../src/i18n/de/researcher.json'
import type de_status from '../src/i18n/de/status.json'
import type de_volunteer from '../src/i18n/de/volunteer.json'
import type es_machine from '../src/i18n/es/machine.json'
import type es_researcher from '../src/i18n/es/researcher.json'
import type es_status from '../src/i18n/es/status.json'
import type es_volunteer from '../src/i18n/es/volunteer.json'
import type fr_machine from '../src/i18n/fr/machine.json'
import type fr_researcher from '../src/i18n/fr/researcher.json'
import type fr_status from '../src/i18n/fr/status.json'
import type fr_volunteer from '../src/i18n/fr/volunteer.json'
import type pt_machine from '../src/i18n/pt/machine.json'
import type pt_researcher from '../src/i18n/pt/researcher.json'
import type pt_status from '../src/i18n/pt/status.json'
import type pt_volunteer from '../src/i18n/pt/volunteer.json'
import type zh_machine from '../src/i18n/zh/machine.json'
import type zh_researcher from '../src/i18n/zh/researcher.json'
import type zh_status from '../src/i18n/zh/status.json'
import type zh_volunteer from '../src/i18n/zh/volunteer.json'

export interface Catalogs {
  en: typeof en_machine & typeof en_researcher & typeof en_status & typeof en_volunteer
  de: typeof de_machine & typeof de_researcher & typeof de_status & typeof de_volunteer
  es: typeof es_machine & typeof es_researcher & typeof es_status & typeof es_volunteer
  fr: typeof fr_machine & typeof fr_researcher & typeof fr_status & typeof fr_volunteer
  pt: typeof pt_machine & typeof pt_researcher & typeof pt_status & typeof pt_volunteer
  zh: typeof zh_machine & typeof zh_researcher & typeof zh_status & typeof zh_volunteer
}
