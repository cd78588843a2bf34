import { BoundedMap, MAX_STUN_SERVERS } from '@askee/core'
import { SECOND } from '@askee/core/units'
import type { MeshParts } from '../parts.ts'

/** How long a probe's result is reused. */
const PROBE_LIFETIME_MS = 25 * SECOND
/** How long a WebRTC handshake waits for a server to answer. It may succeed without one, over IPv6. */
const SELECTION_TIMEOUT_MS = 2 * SECOND
const MAX_CANDIDATES = 2 * MAX_STUN_SERVERS

export interface StunSelectorComponents extends MeshParts<'clock' | 'timers'> {
  /** Returns the servers that may be contacted, as `host:port`. */
  readonly candidates: () => readonly string[]
  /** Returns a server's `ip:port`, or undefined if it has no public address. */
  readonly resolve: (server: string) => Promise<string | undefined>
  /** Returns whether the server at `ip:port` answers. */
  readonly probe: (address: string) => Promise<boolean>
}

interface Probe {
  readonly at: number
  address?: string | undefined
  readonly resolved: Promise<string | undefined>
  /** Resolves to the address if the server answers, and rejects otherwise. */
  readonly answered: Promise<string>
}

/** Selects a STUN server that answers. libdatachannel would pick one at random, and never try another. */
export class StunSelector {
  readonly #components: StunSelectorComponents
  readonly #probes = new BoundedMap<string, Probe>(2 * MAX_CANDIDATES)

  constructor(components: StunSelectorComponents) {
    this.#components = components
  }

  /** Returns the first server that answers. If none does in time, it returns all, because the line may be slow. */
  async select(): Promise<string[]> {
    const probes = this.#probeAll()
    // A single server needs no selection, only its address.
    const only = probes.length === 1 ? probes.map(({ resolved }) => resolved) : []
    const timeout = Promise.withResolvers<undefined>()
    const cancel = this.#components.timers.after(SELECTION_TIMEOUT_MS, () => timeout.resolve(undefined))
    const first = await Promise.race([firstAnswer(probes), ...only, timeout.promise]).finally(cancel)
    return first === undefined ? probes.flatMap(({ address }) => address ?? []) : [first]
  }

  async check(): Promise<'answers' | 'silent' | 'none'> {
    const probes = this.#probeAll()
    if ((await firstAnswer(probes)) !== undefined) return 'answers'
    return probes.some(({ address }) => address !== undefined) ? 'silent' : 'none'
  }

  #probeAll(): Probe[] {
    return [...new Set(this.#components.candidates())]
      .slice(0, MAX_CANDIDATES)
      .map((server) => this.#probe(server))
  }

  #probe(server: string): Probe {
    const { clock, resolve, probe } = this.#components
    const last = this.#probes.get(server)
    if (last !== undefined && clock.monotonic() < last.at + PROBE_LIFETIME_MS) return last
    const resolved = resolve(server).catch(() => undefined)
    const next: Probe = {
      at: clock.monotonic(),
      address: last?.address,
      resolved,
      answered: resolved.then(async (address) => {
        next.address = address
        if (address === undefined || !(await probe(address))) throw new Error(`${server} does not answer`)
        return address
      }),
    }
    this.#probes.set(server, next)
    return next
  }
}

function firstAnswer(probes: readonly Probe[]): Promise<string | undefined> {
  return Promise.any(probes.map(({ answered }) => answered)).catch(() => undefined)
}
