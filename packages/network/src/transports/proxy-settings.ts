import { BlockList, isIP } from 'node:net'
import tls from 'node:tls'
import { isLocalHost } from '../special-addresses.ts'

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

/** Parses the proxy's URL. A bare `host:port` means HTTP. Returns undefined for other schemes, such as SOCKS. */
export function parseProxyUrl({ url }: ProxySettings): URL | undefined {
  const [, scheme = 'http://', login = '', host] = /^(\w+:\/\/)?(.*@)?(.*)$/s.exec(url) ?? []
  // These characters would end the URL's authority, so part of the credentials would be taken for the host.
  const parsed = URL.parse(scheme + login.replace(/[/\\?#]/g, encodeURIComponent) + host)
  return parsed?.protocol === 'http:' || parsed?.protocol === 'https:' ? parsed : undefined
}

/** Node's certificate authorities and the operating system's, which may include that of a TLS-inspecting proxy. */
export function trustedCertificates(): string[] {
  return [...new Set([...tls.getCACertificates('default'), ...tls.getCACertificates('system')])]
}

/** Whether to connect to a host through the proxy. This machine, the local network and `NO_PROXY` hosts bypass it. */
export function usesProxy({ noProxy }: ProxySettings, host: string, port: number): boolean {
  const name = host.toLowerCase().replace(/\.$/, '')
  const entries = noProxy.toLowerCase().split(/[\s,]+/)
  return !isLocalHost(name) && !entries.some((entry) => matches(entry, name, port))
}

/**
 * Whether a `NO_PROXY` entry matches the host and port. An entry is `*`, a domain, an IP address or a CIDR range. A domain also
 * matches its subdomains. A domain or IP address may be followed by a port.
 */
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
