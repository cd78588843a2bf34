import type { ExecutorPolicy } from '@askee/sandbox'
import type { DeviceKeyChoice } from './device-key.ts'

/** Everything that makes one agent differ from another. */
export interface AgentInit {
  /** Keys, consents, journal, blocks and remembered peers; made with mode 0700 when missing. */
  readonly dataDirectory: string
  /** Multiaddrs to listen at. */
  readonly listen: readonly string[]
  /** Multiaddrs of peers to meet first, each ending in `/p2p/<id>`. */
  readonly bootstrap: readonly string[]
  /** Unix socket (or Windows pipe) of the control API. Default: `control.sock` in the data directory. */
  readonly controlSocket?: string
  /** `local` takes private addresses from peers, for a laboratory or one machine; `public` does not. */
  readonly network: 'local' | 'public'
  /** How peers nearby are found. */
  readonly localDiscovery: 'mdns' | 'off'
  /** Whether this node relays for others and answers their STUN requests; its owner says so. */
  readonly relay: 'on' | 'off'
  /** Tasks run at once; `by-rules`: as many as keep the processors busy that the rules allow. */
  readonly slots: number | 'by-rules'
  /** Bytes of blocks kept at most. */
  readonly storageBytes: number
  /**
   * `watch`: the person's rules count, and by default work waits until they are away. `none`: nobody uses this machine, and nothing of
   * it is looked at.
   */
  readonly signals: 'watch' | 'none'
  /**
   * Whether messages carry the behavior by which partners know each other. `watch`, the default, reports who has a partner's keys and not
   * its behavior; `enforce` also ends its conversations.
   */
  readonly behavior?: 'off' | 'watch' | 'enforce'
  /** What runs the tasks: `best` takes native containment where this machine has it. */
  readonly executor: ExecutorPolicy
  /** Where the key lives that locks all others. */
  readonly deviceKey: DeviceKeyChoice
  /** A file with the code of a fleet, which a machine without one joins by itself. */
  readonly fleetCodeFile?: string
  /** Program and first arguments of a local simulation, for the window; without them it offers none. */
  readonly simulator?: readonly string[]
  /** Program and first arguments of `askee update`; without them no new versions are looked for. */
  readonly updater?: readonly string[]
  readonly logLevel: 'debug' | 'info' | 'warn' | 'error' | 'silent'
}

export const DEFAULT_INIT = {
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
