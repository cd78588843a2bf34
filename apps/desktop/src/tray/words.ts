import { languageOf, type Words, wordsIn } from '@askee/dashboard/words'
import type { Cookies } from 'electron'

/** Messages in the language chosen in the window (`apps/dashboard/src/preferences.ts`), or else in the system's. */
export async function loadMessages(cookies: Pick<Cookies, 'get'>, locale: string): Promise<Words> {
  const [chosen] = await cookies.get({ name: 'askee.language' })
  return wordsIn(languageOf([chosen?.value ?? null, locale]))
}
