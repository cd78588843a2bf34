import { useEffect, useState } from 'preact/hooks'

/** A screen and its argument, parsed from the URL fragment: `#consent/ID` shows the consent with that ID. */
export interface Route {
  readonly screen: string
  readonly id: string
}

export function parseRoute(hash: string): Route {
  const [screen = '', ...rest] = hash.replace(/^#/, '').split('/')
  try {
    return { screen: screen || 'now', id: decodeURIComponent(rest.join('/')) }
  } catch {
    return { screen: screen || 'now', id: '' }
  }
}

export function useRoute(): Route {
  const [hash, setHash] = useState(location.hash)
  useEffect(() => {
    const follow = (): void => setHash(location.hash)
    addEventListener('hashchange', follow)
    // The hash may have changed since the first render, because a login code is removed at once.
    follow()
    return () => removeEventListener('hashchange', follow)
  }, [])
  return parseRoute(hash)
}

export function navigateTo(screen: string, id = ''): void {
  location.hash = id === '' ? screen : `${screen}/${encodeURIComponent(id)}`
}
