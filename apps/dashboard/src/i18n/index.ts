import { wordsIn } from './all.ts'
import { language } from './language.ts'

export const messages = wordsIn(language)
