import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'

/**
 * The NAT type of the home routers. `symmetric` routers map each IPv4 connection to a random port, which prevents
 * direct connections, and have no IPv6.
 */
export type NatType = 'port-preserving' | 'symmetric'

const MASK4 = 24
const MASK6 = 64

/**
 * An isolated internet made of network namespaces, with public hosts and homes behind routers. It has no route to the outside. It
 * uses public address ranges, because libp2p would treat the ranges reserved for documentation as private.
 *
 * Public host N is 20.0.0.N and 2a10:b0::N. Home N is 192.168.N.2 and 2a10:b0:N::2. Other hosts see that home as 20.0.0.10N. A
 * home's router blocks inbound IPv6 connections.
 */
export class SimulatedInternet {
  static #made = 0
  readonly #prefix = `${prefixOf(process.pid)}${SimulatedInternet.#made++}-`
  readonly #homes: number
  readonly #names: string | undefined
  readonly #hostsFiles: Readonly<Record<string, string>>

  /** Returns why network namespaces are unavailable here, or undefined if they work. */
  static skipReason(): string | undefined {
    if (process.platform !== 'linux') return 'network namespaces are a part of Linux'
    const name = `${prefixOf(process.pid)}try`
    try {
      run('ip', 'netns', 'add', name)
      run('ip', 'netns', 'exec', name, 'nft', 'add', 'table', 'ip', 'nat')
      return undefined
    } catch (error) {
      return `no network namespaces here (root, iproute2 and nftables make them): ${String(error).split('\n')[0]}`
    } finally {
      quietly(() => run('ip', 'netns', 'delete', name))
    }
  }

  /**
   * @param init.names a file to mount as /etc/resolv.conf on every host
   * @param init.hostsFiles for each host name, the file to mount as /etc/hosts on that host
   */
  constructor({
    hosts = 1,
    homes = 2,
    routers = 'port-preserving' as NatType,
    names = undefined as string | undefined,
    hostsFiles = {} as Readonly<Record<string, string>>,
  } = {}) {
    this.#hostsFiles = hostsFiles
    this.#homes = homes
    this.#names = names
    removeAbandoned()
    try {
      this.#namespace('net')
      this.#ip('net', 'link add br0 type bridge')
      this.#ip('net', 'link set br0 up')
      for (let n = 1; n <= hosts; n++) this.#host(`public${n}`, `20.0.0.${n}`, `2a10:b0::${n}`)
      for (let n = 1; n <= homes; n++) this.#home(n, routers)
      for (let n = 1; n <= homes; n++) {
        for (let h = 1; h <= hosts; h++) this.#ip(`public${h}`, this.#route(n))
        for (let m = 1; m <= homes; m++) if (m !== n) this.#ip(`router${m}`, this.#route(n))
      }
    } catch (error) {
      this.remove()
      throw error
    }
  }

  /** Returns the command prefix that runs a program on a host, such as `public1` or `home1`. */
  on(host: string): readonly string[] {
    // `ip netns exec` gives each program its own mount namespace.
    const mount = (file: string | undefined, at: string): string[] =>
      file === undefined ? [] : ['sh', '-c', `mount --bind "$0" ${at} && exec "$@"`, file]
    const mounts = [...mount(this.#names, '/etc/resolv.conf'), ...mount(this.#hostsFiles[host], '/etc/hosts')]
    return ['ip', 'netns', 'exec', this.#prefix + host, ...mounts]
  }

  /** Makes a home's router silently drop all outbound packets, except those that match an nftables expression. */
  allowOnly(home: number, match: string): void {
    const chain = `type filter hook forward priority -1; iifname "in" ${match} accept; iifname "in" drop;`
    this.#in(`router${home}`, 'nft', `table inet egress {\n chain out { ${chain} }\n}`)
  }

  /** Silently drops all traffic to and from the host. */
  disconnect(host: string): void {
    this.#ip('net', `link set ${host} down`)
  }

  reconnect(host: string): void {
    this.#ip('net', `link set ${host} up`)
    // An ARP lookup whose last probe was lost would still fail new connections with "No route to host".
    this.#ip(host, 'neigh flush dev eth0')
  }

  /** Changes the public IPv4 address of a home's router to 20.0.0.`last`, which breaks the home's open connections. */
  move(home: number, last: number): void {
    const router = `router${home}`
    this.#ip(router, 'addr flush dev eth0 scope global')
    this.#ip(router, `addr add 20.0.0.${last}/${MASK4} dev eth0`)
    this.#ip(router, `addr add 2a10:b0::10${home}/${MASK6} dev eth0 nodad`)
    for (let m = 1; m <= this.#homes; m++) if (m !== home) this.#ip(router, this.#route(m))
  }

  /** Gives a home's router `count` public addresses, from 20.0.0.110 on. Outbound TCP connections use them in turn. */
  spread(home: number, count: number): void {
    const router = `router${home}`
    const addresses = Array.from({ length: count }, (_, i) => `20.0.0.${110 + i}`)
    for (const address of addresses) this.#ip(router, `addr add ${address}/${MASK4} dev eth0`)
    const choice = `numgen inc mod ${count} map { ${addresses.map((address, i) => `${i} : ${address}`).join(', ')} }`
    this.#in(
      router,
      'nft',
      `insert rule ip translation out oifname "eth0" meta l4proto tcp snat to ${choice}`,
    )
  }

  /**
   * Leads a home's traffic through two tap devices of the host `net`, between which a line emulator forwards. The home loses
   * IPv6. It and the first public host use CUBIC, as most computers do, whatever this machine's default is.
   */
  insertLine(home: number, homeTap: string, netTap: string): void {
    this.#ip('net', `link add line${home} up type bridge`)
    this.#ip('net', `link set router${home} master line${home}`)
    this.#ip('net', `link set ${homeTap} master line${home} txqueuelen 10000 up`)
    this.#ip('net', `link set ${netTap} master br0 txqueuelen 10000 up`)
    this.#in(`home${home}`, 'sysctl', '-qw', 'net.ipv6.conf.eth0.disable_ipv6=1')
    this.#ip(`home${home}`, `route replace default via 192.168.${home}.1 congctl cubic`)
    this.#ip('public1', `route replace 20.0.0.10${home} dev eth0 congctl cubic`)
  }

  /** Removes a host's IPv4 addresses. */
  onlyIPv6(host: string): void {
    this.#ip(host, '-4 addr flush dev eth0')
  }

  /** Removes a host's public IPv6 addresses. */
  onlyIPv4(host: string): void {
    this.#ip(host, '-6 addr flush dev eth0 scope global')
  }

  /** Makes a home's router forward all inbound IPv4 traffic to the home, as a cloud does for a virtual machine. */
  forwardAll(home: number): void {
    const chain = `type nat hook prerouting priority -100; iifname "eth0" dnat to 192.168.${home}.2;`
    this.#in(`router${home}`, 'nft', `table ip cloud {\n chain in { ${chain} }\n}`)
    this.#in(`router${home}`, 'nft', 'add rule inet wall pass ct status dnat accept')
  }

  /** Makes a host drop all inbound UDP, until the returned function is called. */
  blockUdp(host: string): () => void {
    this.#in(
      host,
      'nft',
      'table inet blocked {\n chain in { type filter hook input priority 0; meta l4proto udp drop; }\n}',
    )
    return () => this.#in(host, 'nft', 'delete table inet blocked')
  }

  /** Lets a public host send multicast to the others, as on a campus. */
  allowMulticast(host: string): void {
    this.#ip(host, 'route add 224.0.0.0/4 dev eth0')
  }

  remove(): void {
    removeNamespaces((name) => name.startsWith(this.#prefix))
  }

  #home(n: number, routers: NatType): void {
    const router = `router${n}`
    const home = `home${n}`
    this.#host(router, `20.0.0.10${n}`, `2a10:b0::10${n}`)
    this.#namespace(home)
    this.#ip(router, `link add in type veth peer name eth0 netns ${this.#prefix}${home}`)
    this.#address(router, 'in', `192.168.${n}.1`, `2a10:b0:${n}::1`)
    this.#address(home, 'eth0', `192.168.${n}.2`, `2a10:b0:${n}::2`)
    this.#ip(home, `route add default via 192.168.${n}.1`)
    this.#ip(home, `-6 route add default via 2a10:b0:${n}::1`)
    if (routers === 'symmetric') this.#ip(home, '-6 addr flush dev eth0 scope global')
    this.#in(router, 'sysctl', '-qw', 'net.ipv4.ip_forward=1', 'net.ipv6.conf.all.forwarding=1')
    this.#in(router, 'nft', rules(routers))
  }

  #host(name: string, ip4: string, ip6: string): void {
    this.#namespace(name)
    this.#ip('net', `link add ${name} type veth peer name eth0 netns ${this.#prefix}${name}`)
    this.#ip('net', `link set ${name} master br0 up`)
    this.#address(name, 'eth0', ip4, ip6)
  }

  #address(host: string, link: string, ip4: string, ip6: string): void {
    this.#ip(host, `addr add ${ip4}/${MASK4} dev ${link}`)
    this.#ip(host, `addr add ${ip6}/${MASK6} dev ${link} nodad`)
    this.#ip(host, `link set ${link} up`)
  }

  #namespace(name: string): void {
    run('ip', 'netns', 'add', this.#prefix + name)
    this.#ip(name, 'link set lo up')
  }

  /** Returns the `ip` command that adds a route to a home's IPv6 network. */
  #route(home: number): string {
    return `-6 route replace 2a10:b0:${home}::/${MASK6} via 2a10:b0::10${home}`
  }

  #ip(host: string, command: string): void {
    run('ip', '-n', this.#prefix + host, ...command.split(' '))
  }

  #in(host: string, ...command: string[]): void {
    const [program = '', ...args] = [...this.on(host), ...command]
    run(program, ...args)
  }
}

function rules(routers: NatType): string {
  return `
table ip translation {
  chain out { type nat hook postrouting priority 100; oifname "eth0" masquerade ${routers === 'symmetric' ? 'fully-random' : ''}; }
}
table inet wall {
  chain pass { type filter hook forward priority 0; policy drop; iifname "in" accept; ct state established,related accept; }
  # A packet that the router took for its own would keep the port that a direct connection needs.
  chain stray { type filter hook input priority 0; iifname "eth0" meta l4proto { tcp, udp } ct state new drop; }
}`
}

function prefixOf(pid: number): string {
  return `askee-${pid}-`
}

/** Removes namespaces left behind by test runs that were killed. */
function removeAbandoned(): void {
  removeNamespaces((name) => {
    const [, pid] = /^askee-(\d+)-/.exec(name) ?? []
    return pid !== undefined && !existsSync(`/proc/${pid}`)
  })
}

function removeNamespaces(which: (name: string) => boolean): void {
  for (const line of run('ip', 'netns', 'list').split('\n')) {
    const [name = ''] = line.split(' ')
    if (which(name)) quietly(() => run('ip', 'netns', 'delete', name))
  }
}

function run(program: string, ...args: string[]): string {
  return execFileSync(program, args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] })
}

function quietly(act: () => unknown): void {
  try {
    act()
  } catch {
    // Already gone.
  }
}
