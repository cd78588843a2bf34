const LIFE_SECONDS = 365 * 24 * 3600

type Preference = 'look' | 'language' | 'asking'

/** The event on `window` that follows each change. */
export const PREFERENCE_CHANGED_EVENT = 'askee-preference'

/**
 * Reads a user preference from its cookie. Unlike local storage, cookies are shared across ports, and the agent's port
 * can change at each start.
 */
export function getPreference(name: Preference): string | null {
  const start = `askee.${name}=`
  const found = document.cookie.split('; ').find((cookie) => cookie.startsWith(start))
  return found === undefined ? null : found.slice(start.length)
}

/** Stores a preference in a cookie; null removes it. `value` is not escaped, so it must consist of letters. */
export function setPreference(name: Preference, value: string | null): void {
  // biome-ignore lint/suspicious/noDocumentCookie: not every browser has the Cookie Store API
  document.cookie = `askee.${name}=${value ?? ''}; SameSite=Strict; Max-Age=${value === null ? 0 : LIFE_SECONDS}`
  dispatchEvent(new Event(PREFERENCE_CHANGED_EVENT))
}
