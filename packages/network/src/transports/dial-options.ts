import type { Multiaddr } from '@multiformats/multiaddr'
import type { ConnectOptions } from './connect.ts'

/** Decides how an address is dialled: through which proxy, and whether its name may lead to a private network. */
export type DialPolicy = (address: Multiaddr) => Pick<ConnectOptions, 'proxy' | 'allowPrivate'>

const FAMILIES: Readonly<Record<string, 4 | 6>> = { dns4: 4, dns6: 6 }

export function connectOptionsFor(
  address: Multiaddr,
  policy: DialPolicy,
  signal: AbortSignal,
): ConnectOptions {
  const components = address.getComponents()
  const host = components.find(({ name }) => /^(ip[46]|dns[46]?)$/.test(name))
  const port = components.find(({ name }) => name === 'tcp')
  const family = FAMILIES[host?.name ?? '']
  return { host: host?.value ?? '', port: Number(port?.value), family, signal, ...policy(address) }
}
