/** The address functions of `node:net`. */
import { ipVersion } from '@chainsafe/is-ip'
import { IpNet } from '@chainsafe/netmask'

export function isIP(text: string): number {
  return ipVersion(text) ?? 0
}

export class BlockList {
  readonly #subnets: IpNet[] = []

  addSubnet(network: string, prefix: number): void {
    this.#subnets.push(new IpNet(`${network}/${prefix}`))
  }

  check(address: string): boolean {
    return this.#subnets.some((subnet) => subnet.contains(address))
  }
}
