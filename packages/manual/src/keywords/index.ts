import type { Section } from '../page.ts'
import { FOR_EVERYBODY } from './everybody.ts'
import { FOR_OPERATORS } from './operators.ts'
import { FOR_RESEARCHERS } from './researchers.ts'
import { FOR_VOLUNTEERS } from './volunteers.ts'

/**
 * The phrases in which people ask for a section, by its topic and a part of its anchor. The empty part means the start of the
 * page. Commas separate the phrases.
 *
 * A part still matches after most rewordings of a heading, and a section without keywords is found by its text.
 */
export const KEYWORDS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  ...FOR_EVERYBODY,
  ...FOR_VOLUNTEERS,
  ...FOR_RESEARCHERS,
  ...FOR_OPERATORS,
}

/** Returns the position of the section that a key of `KEYWORDS` means in its page, or -1. */
export function findSection(part: string, page: readonly Section[]): number {
  return part === '' ? 0 : page.findIndex(({ anchor }, position) => position > 0 && anchor.includes(part))
}
