import type { RemoteInfo } from 'node:dgram'
import { type EventEmitter, once } from 'node:events'
import { BlockList, isIP } from 'node:net'
import { networkInterfaces } from 'node:os'
import { MINUTE } from '@askee/core/units'
import type { uPnPNAT } from '@libp2p/upnp-nat'
import { isInLocalSubnet } from '../interfaces.ts'
import { isPrivateHost } from '../special-addresses.ts'

/** The pause between searches while no router has answered. With libp2p's 5 s, a node without one multicasts all day. */
const GATEWAY_SEARCH_INTERVAL_MS = 10 * MINUTE
const DATAGRAM = 'transport:incoming-message'

interface SsdpInternals extends EventEmitter {
  /** Closes the sockets. */
  readonly abortController: AbortController
  start(): Promise<void>
}

let patched: Promise<void> | undefined

/** Creates libp2p's UPnP service. It is imported lazily: it takes 6 MB and is the slowest import after libp2p itself. */
export async function createUpnpService(): Promise<ReturnType<typeof uPnPNAT>> {
  patched ??= patchSsdp()
  await patched
  return (await import('@libp2p/upnp-nat')).uPnPNAT({
    initialGatewaySearchInterval: GATEWAY_SEARCH_INTERVAL_MS,
  })
}

/**
 * Hardens the search for a router, which listens on UDP port 1900 of every address. The library ends the process if a datagram is
 * malformed or the port is taken, and it downloads whatever any sender names. Its instances are private, so the class is patched.
 */
async function patchSsdp(): Promise<void> {
  const { default: createSsdp } = await import('@achingbrain/ssdp')
  const prototype: SsdpInternals = Object.getPrototypeOf(await createSsdp({ start: false }))
  const { start } = prototype
  prototype.start = async function (this: SsdpInternals) {
    // After a failed bind, the library's promise never settles.
    const failure = await Promise.race([
      start.call(this),
      once(
        this.on('error', () => {}),
        'error',
      ),
    ])
    if (failure !== undefined) {
      this.abortController.abort()
      throw failure[0]
    }
    const [parse] = this.listeners(DATAGRAM)
    this.removeAllListeners(DATAGRAM).on(DATAGRAM, (datagram: Buffer, from: RemoteInfo) => {
      try {
        // On a campus, a private address may lie beyond a router.
        if (!isInLocalSubnet(from.address.replace(/%.*/, ''))) return
        if (listLocationHosts(datagram).every((host) => isOnLocalNetwork(host))) parse?.(datagram, from)
      } catch {
        // A malformed datagram is dropped.
      }
    })
  }
}

/** @throws TypeError if a location is not a URL */
function listLocationHosts(datagram: Buffer): string[] {
  return datagram
    .toString()
    .split('\n')
    .flatMap((line) => /^\s*LOCATION\s*:(.*)/s.exec(line.toUpperCase())?.[1] ?? [])
    .map((url) => new URL(url.trim().replace(/^"(.*)"$/s, '$1')).hostname.replace(/^\[|\]$/g, ''))
}

/** Whether a host is a private IP address, or lies in one of this machine's subnets. */
export function isOnLocalNetwork(host: string, subnets: readonly string[] = listSubnets()): boolean {
  const address = host.replace(/%.*/, '')
  if (isIP(address) === 0) return false
  const own = new BlockList()
  for (const subnet of subnets) {
    const [network = '', bits] = subnet.split('/')
    own.addSubnet(network, Number(bits), familyOf(network))
  }
  return isPrivateHost(address) || own.check(address, familyOf(address))
}

function listSubnets(): string[] {
  return Object.values(networkInterfaces()).flatMap((addresses = []) =>
    addresses.flatMap(({ cidr }) => cidr ?? []),
  )
}

function familyOf(address: string): 'ipv4' | 'ipv6' {
  return isIP(address) === 4 ? 'ipv4' : 'ipv6'
}
