import { getMessages } from './all.ts'
import { language } from './language.ts'

export const messages = getMessages(language)
