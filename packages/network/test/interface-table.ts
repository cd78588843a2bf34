import type { NetworkInterfaceInfo } from 'node:os'

/** Returns what `os.networkInterfaces` would. Each value is an IPv4 address with its prefix length, and optionally a MAC address. */
export function describeInterfaces(table: Record<string, string>): Record<string, NetworkInterfaceInfo[]> {
  const describe = (text: string): NetworkInterfaceInfo => {
    const [cidr = '', mac = '3c:22:fb:00:00:01'] = text.split(' ')
    const [address = '', bits] = cidr.split('/')
    const netmask = [0, 8, 16, 24].map((at) => 256 - 2 ** (8 - Math.min(8, Math.max(0, Number(bits) - at))))
    return {
      family: 'IPv4',
      address,
      cidr,
      mac,
      netmask: netmask.join('.'),
      internal: cidr === '127.0.0.1/8',
    }
  }
  return Object.fromEntries(Object.entries(table).map(([name, text]) => [name, [describe(text)]]))
}
