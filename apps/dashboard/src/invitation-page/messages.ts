import { defineMessages } from '../i18n/index.ts'
import english from './i18n/en/page.json' with { type: 'json' }
import type { PageMessages } from './i18n/types/page.ts'

/** The messages that only the invitation page uses. Its other messages come from the window's catalog. */
export const { page: pageMessages, tab: tabMessages } = defineMessages<PageMessages>(english)
