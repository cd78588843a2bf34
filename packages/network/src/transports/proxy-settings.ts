import { BlockList, isIP } from 'node:net'
import { isLocalHost } from '../special-addresses.ts'
import { ConnectError } from './connect-error.ts'

/** The values of `HTTPS_PROXY` and `NO_PROXY`. The URL may contain a password, so it must not be logged. */
export interface ProxySettings {
  readonly url: string
  readonly noProxy: string
}

/** Reads the proxy variables. As in curl, the lowercase name wins. */
export function proxyFromEnvironment(
  environment: Readonly<Record<string, string | undefined>> = process.env,
): ProxySettings | undefined {
  const read = (name: string): string => (environment[name.toLowerCase()] || environment[name] || '').trim()
  const url = read('HTTPS_PROXY')
  return url === '' ? undefined : { url, noProxy: read('NO_PROXY') }
}

/**
 * Parses the proxy's URL. A bare `host:port` means HTTP.
 * @throws ConnectError `proxy-setting`
 */
export function proxyUrl({ url }: ProxySettings): URL {
  const parsed = URL.parse(url.includes('://') ? url : `http://${url}`)
  if (parsed?.protocol === 'http:' || parsed?.protocol === 'https:') return parsed
  throw new ConnectError('proxy-setting', 'HTTPS_PROXY is not the URL of an HTTP proxy')
}

/** Whether a connection uses the proxy. Those to this machine, the local network and hosts in `NO_PROXY` do not. */
export function usesProxy({ noProxy }: ProxySettings, host: string, port: number): boolean {
  const name = host.toLowerCase().replace(/\.$/, '')
  const entries = noProxy.toLowerCase().split(/[\s,]+/)
  return !isLocalHost(name) && !entries.some((entry) => matches(entry, name, port))
}

/** An entry is `*`, a domain with its subdomains, an IP address or a CIDR range. A host may end in `:port`. */
function matches(entry: string, host: string, port: number): boolean {
  if (entry === '*') return true
  const [, bracketed, plain, onlyPort] = /^(?:\[(.+)\]|([^:]+))(?::(\d+))?$/.exec(entry) ?? []
  if (onlyPort !== undefined && Number(onlyPort) !== port) return false
  const pattern = bracketed ?? plain ?? entry
  if (isIP(host) !== 0) return isInRange(host, pattern)
  const domain = pattern.replace(/^\*?\.|\.$/g, '')
  return domain !== '' && (host === domain || host.endsWith(`.${domain}`))
}

function isInRange(host: string, range: string): boolean {
  const [, network = '', prefix] = /^([^/]+)(?:\/(\d+))?$/.exec(range) ?? []
  if (isIP(network) !== isIP(host)) return false
  const [family, bits] = isIP(host) === 4 ? (['ipv4', 32] as const) : (['ipv6', 128] as const)
  const list = new BlockList()
  list.addSubnet(network, Math.min(bits, Number(prefix ?? bits)), family)
  return list.check(host, family)
}
