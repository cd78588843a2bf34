import type { Multiaddr } from '@multiformats/multiaddr'
import type { ConnectOptions } from './connect.ts'

/** Returns the proxy to use for an address, and whether its DNS name may resolve to a private address. */
export type DialOptionsResolver = (address: Multiaddr) => Pick<ConnectOptions, 'proxy' | 'allowPrivate'>

const FAMILIES: Readonly<Record<string, 4 | 6>> = { dns4: 4, dns6: 6 }

export function toConnectOptions(
  address: Multiaddr,
  policy: DialOptionsResolver,
  signal: AbortSignal,
): ConnectOptions {
  const components = address.getComponents()
  const host = components.find(({ name }) => /^(ip[46]|dns[46]?)$/.test(name))
  const port = components.find(({ name }) => name === 'tcp')
  const family = FAMILIES[host?.name ?? '']
  return { host: host?.value ?? '', port: Number(port?.value), family, signal, ...policy(address) }
}
