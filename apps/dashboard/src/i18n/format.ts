import { createFormatters } from './formats.ts'
import { language } from './language.ts'

export const { bytes, clockTime, count, day, duration, energy, megabytes, moment, span, work } =
  createFormatters(language)
