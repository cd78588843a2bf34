import type { Timestamp } from '@askee/core'
import type { DeviceKeyChoice } from '@askee/data-directory'
import type { TlsCertificate } from '@askee/network'
import type { ExecutorPolicy } from '@askee/sandbox'
import type { WorkerComponents } from '@askee/worker'

/** What a batch system has given to a short-lived node. @internal */
export interface Allocation {
  /** The memory of all tasks together. */
  readonly memoryBytes: number
  /** When the node will stop; infinite if that is not known. */
  readonly endsAt: Timestamp
  /** Instruments modules through a cache that other nodes share. */
  readonly instrument?: WorkerComponents['instrument']
}

/** The configuration of an agent. */
export interface AgentInit {
  /** The directory for keys, consents, journal, blocks and known peers. It is created with mode 0700 if missing. */
  readonly dataDirectory: string
  /** Multiaddrs to listen on. */
  readonly listen: readonly string[]
  /** Public multiaddrs that lead to this node, such as that of a reverse proxy or a forwarded port. */
  readonly announce?: readonly string[]
  /** The domain at which this node's website publishes its invitations (`askee serve`). */
  readonly domain?: string
  /** Returns what is wrong with that website's certificate, if anything is. */
  readonly certificateProblem?: () => string | undefined
  /** The folder with the built node for browser tabs. Without it, a page that this agent saves offers no tab. */
  readonly tabAssets?: string
  /** The certificate for listen addresses that end in `/tls/ws`. */
  readonly tls?: TlsCertificate
  /** Multiaddrs of bootstrap peers, each ending in `/p2p/<id>`. */
  readonly bootstrap: readonly string[]
  /** A STUN server, as `HOST:PORT`, for a relay that has none. This node's invitations name it. */
  readonly stun?: string | undefined
  /** Unix socket (or Windows pipe) of the control API. Default: `control.sock` in the data directory. */
  readonly controlSocket?: string
  /** `local` accepts private addresses from peers, as in a laboratory or on one machine; `public` ignores them. */
  readonly network: 'local' | 'public'
  /** How peers on the local network are discovered. */
  readonly localDiscovery: 'mdns' | 'off'
  /** Whether this node relays traffic for others and answers their STUN requests. Only its owner turns this on. */
  readonly relay: 'on' | 'off'
  /** Maximum number of connections. Default: as many as the machine's memory and file descriptors allow. */
  readonly maxConnections?: number | undefined
  /** The number of concurrent tasks. `by-rules` derives it from the CPU share that the user's rules allow. */
  readonly slots: number | 'by-rules'
  /** How many CPUs check the results of this node's own jobs. Default: half of them, but at least two. */
  readonly refereeCpus?: number | undefined
  readonly allocation?: Allocation
  /** The capacity of the block store, in bytes. */
  readonly storageBytes: number
  /**
   * `watch` applies the user's rules, which by default allow work only while the user is away. `none` is for an
   * unattended machine, and monitors no user activity.
   */
  readonly signals: 'watch' | 'none'
  /**
   * How behavioral markers are used to detect impostors. `watch`, the default, reports a peer that uses a partner's keys
   * without showing that partner's markers; `enforce` also ends the peer's sessions.
   */
  readonly behavior?: 'off' | 'watch' | 'enforce'
  /** The sandbox for tasks. `best` uses native containment if this machine supports it. */
  readonly executor: ExecutorPolicy
  /** The provider of the device key, which wraps all other keys. */
  readonly deviceKey: DeviceKeyChoice
  /** A file with a fleet's join code. The agent joins that fleet automatically, unless the agent is already in a fleet. */
  readonly fleetCodeFile?: string
  /** The command line that starts a local simulation. Without it, the dashboard cannot start simulations. */
  readonly simulator?: readonly string[]
  /** Path of the script that runs the practice project. Without it, the window cannot start one. */
  readonly practiceProgram?: string
  /** The command line of `askee update`. Without it the agent does not check for updates. */
  readonly updater?: readonly string[]
  /** Path of the script that watches for user input. It must stay valid when an update replaces the running version. */
  readonly inputWatcher?: string
  /** The command-line options from which this configuration was made. The status shows them. */
  readonly options?: readonly string[]
  readonly logLevel: 'debug' | 'info' | 'warn' | 'error' | 'silent'
}

export const DEFAULT_AGENT_INIT = {
  listen: ['/ip4/0.0.0.0/tcp/0', '/ip6/::/tcp/0'],
  bootstrap: [],
  network: 'public',
  localDiscovery: 'mdns',
  relay: 'off',
  slots: 1,
  storageBytes: 10e9,
  signals: 'none',
  executor: 'best',
  deviceKey: { provider: 'software' },
  logLevel: 'info',
} as const satisfies Partial<AgentInit>
