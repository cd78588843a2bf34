const PAIRING_CODE = /^([0-9A-Z]{12})(?:@(\d{1,3}(?:\.\d{1,3}){3}):(\d{1,5}))?$/

/**
 * Parses a typed pairing code: twelve characters of Crockford's base32, and optionally `@IPV4:PORT`, which becomes a multiaddr.
 * Case, spaces, dashes and confusable letters do not matter.
 */
export function parsePairingCode(
  text: string,
): { characters: string; address: string | undefined } | undefined {
  const compact = text
    .normalize('NFKC')
    .replace(/[\s\p{Pd}]/gu, '')
    .toUpperCase()
  const [, typed, host, port] = PAIRING_CODE.exec(compact) ?? []
  if (typed === undefined) return undefined
  return {
    characters: typed.replace(/O/g, '0').replace(/[IL]/g, '1'),
    address: host && `/ip4/${host}/tcp/${port}`,
  }
}
