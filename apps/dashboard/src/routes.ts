import { useEffect, useState } from 'preact/hooks'
import { useWindowEvent } from './hooks.ts'

/** A screen and its argument, parsed from the URL fragment: `#consent/ID` shows the consent with that ID. */
export interface Route<Screen extends string = string> {
  readonly screen: Screen
  readonly id: string
}

function parseRoute(hash: string): Route {
  const [screen = '', ...rest] = hash.replace(/^#/, '').split('/')
  try {
    return { screen: screen || 'now', id: decodeURIComponent(rest.join('/')) }
  } catch {
    return { screen: screen || 'now', id: '' }
  }
}

export function useRoute(): Route {
  const [hash, setHash] = useState(location.hash)
  const follow = (): void => setHash(location.hash)
  useWindowEvent('hashchange', follow)
  // The hash may have changed since the first render, because a login code is removed at once.
  useEffect(follow, [])
  return parseRoute(hash)
}

export function navigateTo(screen: string, id = ''): void {
  location.hash = id === '' ? screen : `${screen}/${encodeURIComponent(id)}`
}
