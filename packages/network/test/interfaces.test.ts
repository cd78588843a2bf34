import { expect, it, vi } from 'vitest'
import { isBehindVpn, sortByInterface } from '../src/interfaces.ts'
import { describeInterfaces } from './interface-table.ts'

const machine = vi.hoisted(() => ({ interfaces: {} }))
vi.mock('node:os', () => ({ networkInterfaces: () => machine.interfaces }))

const NO_MAC = '00:00:00:00:00:00'
const toAddress = (text: string): string => `/ip4/${text.split('/')[0]}/tcp/1`

/** Each machine's interfaces, best first. */
const MACHINES: Record<string, Record<string, string>> = {
  Linux: {
    wlp3s0: '192.168.1.10/24',
    br0: '192.168.2.10/24',
    renamed: '172.25.112.1/20',
    office: `10.9.0.2/24 ${NO_MAC}`,
    'br-0123456789ab': '172.18.0.1/16',
    lo: '127.0.0.1/8',
  },
  macOS: { en0: '10.0.0.5/24', utun4: '100.101.1.2/10', bridge100: '10.211.55.2/24' },
  Windows: {
    'Wi-Fi': '192.168.1.10/24',
    'vEthernet (External)': '192.168.2.10/24',
    'Ethernet 3': '10.20.0.7/24 00:05:9a:3c:7a:00',
    'vEthernet (WSL (Hyper-V firewall))': '172.25.112.1/20',
  },
  'Windows with VirtualBox': {
    WLAN: '192.168.1.10/24',
    'ZeroTier One [0123]': '10.147.17.5/24',
    'Ethernet 2': '192.168.56.1/24 0a:00:27:00:00:0c',
  },
  "VirtualBox's guest": { enp0s8: '192.168.1.10/24', enp0s3: '10.0.2.15/24' },
}

it.for(Object.entries(MACHINES))('DIS-4 ranks the interfaces of %s', ([, table]) => {
  machine.interfaces = describeInterfaces(Object.fromEntries(Object.entries(table).reverse()))
  const addresses = Object.values(table).map(toAddress)
  expect(sortByInterface(addresses.toReversed())).toEqual(addresses)
})

it("DIS-4 ranks a peer's address in this machine's network first, and its bridges last", () => {
  machine.interfaces = describeInterfaces({ docker0: '172.17.0.1/16', eth0: '192.168.1.10/24' })
  const addresses = ['192.168.1.11', '10.3.0.4', '172.19.0.1', '172.17.0.1'].map(toAddress)
  expect(sortByInterface(addresses.toReversed())).toEqual(addresses)
})

it("DIS-4 distrusts a VPN's public address, unless that is the machine's only line", () => {
  const isDistrusted = (table: Record<string, string>): boolean => {
    machine.interfaces = describeInterfaces(table)
    return isBehindVpn(toAddress('25.1.2.3'))
  }
  const tables: Record<string, string>[] = [
    { Hamachi: '25.1.2.3/8', 'Wi-Fi': '192.168.1.10/24' },
    { ppp0: '25.1.2.3/32' },
    { eth0: '25.1.2.3/24', wlan0: '192.168.1.10/24' },
  ]
  expect(tables.map(isDistrusted)).toEqual([true, false, false])
})
