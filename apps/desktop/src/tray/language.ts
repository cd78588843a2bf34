import { getMessages, type Messages, selectLanguage } from '@askee/dashboard/i18n'
import type { Cookies } from 'electron'

/** Messages in the language chosen in the window (`apps/dashboard/src/preferences.ts`), or else in the system's. */
export async function loadMessages(cookies: Pick<Cookies, 'get'>, locale: string): Promise<Messages> {
  const [chosen] = await cookies.get({ name: 'askee.language' })
  return getMessages(selectLanguage([chosen?.value ?? null, locale]))
}
