import { getMessages, type Messages, selectLanguage } from '@askee/dashboard/i18n'
import type { Cookies } from 'electron'

/**
 * Returns the messages in the language that the user chose in the window (`apps/dashboard/src/preferences.ts`). The
 * default is the system's language.
 */
export async function loadMessages(cookies: Pick<Cookies, 'get'>, locale: string): Promise<Messages> {
  const [chosen] = await cookies.get({ name: 'askee.language' })
  return getMessages(selectLanguage([chosen?.value ?? null, locale]))
}
