import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process'
import { EventEmitter, once } from 'node:events'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { SimulatedInternet } from '../internet.ts'

export interface LineSettings {
  /** Rates in Mbit/s. */
  readonly down: number
  readonly up: number
  /** Milliseconds that the line adds to a round trip. */
  readonly rtt: number
  /** Length of the drop-tail queue in milliseconds. */
  readonly queue: number
  /** Percentage of the packets that are lost in each direction. */
  readonly loss?: number
  /** Packets wait for `stall` seconds in each period of `every` seconds. */
  readonly stall?: number
  readonly every?: number
}

export const PROFILES = {
  fiber: { down: 100, up: 100, rtt: 10, queue: 50 },
  cable: { down: 100, up: 10, rtt: 30, queue: 300 },
  dsl: { down: 16, up: 1, rtt: 50, queue: 1000 },
  far: { down: 50, up: 10, rtt: 250, queue: 300 },
  wifi: { down: 20, up: 5, rtt: 60, queue: 300, loss: 1.5 },
  mobile: { down: 10, up: 2, rtt: 100, queue: 2000, stall: 3, every: 30 },
} as const satisfies Record<string, LineSettings>

export const DIRECTIONS = ['down', 'up'] as const
export type Direction = (typeof DIRECTIONS)[number]
/** Bytes that a line has delivered, with all headers. `udp` is a part of the other two. */
export type LineBytes = Readonly<Record<Direction | 'udp', number>>

/** The emulated internet line of a home. It ends at the latest when this process exits. */
export class Line {
  readonly #emulator: ChildProcess
  readonly #reports = new EventEmitter()
  readonly #ended = new AbortController()
  #bytes: LineBytes = { up: 0, down: 0, udp: 0 }

  /** Returns why lines are unavailable here, or undefined if they work. */
  static skipReason(): string | undefined {
    if (!existsSync('/dev/net/tun')) return 'no tap devices'
    return spawnSync('cc', ['--version']).error ? 'no C compiler' : SimulatedInternet.skipReason()
  }

  /** @param binary the path at which the emulator is compiled, unless it is there */
  static async insert(
    net: SimulatedInternet,
    home: number,
    settings: LineSettings,
    binary: string,
  ): Promise<Line> {
    if (!existsSync(binary))
      execFileSync('cc', ['-O1', '-o', binary, join(import.meta.dirname, 'line.c'), '-lm'])
    const taps = [`near${home}`, `far${home}`] as const
    const line = new Line([...net.on('net'), binary, ...taps])
    await line.nextReport()
    line.#set(settings)
    net.insertLine(home, ...taps)
    return line
  }

  private constructor([program = '', ...args]: readonly string[]) {
    const emulator = spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'] })
    this.#emulator = emulator.once('exit', () => this.#ended.abort(new Error('the line emulator has ended')))
    createInterface({ input: emulator.stdout }).on('line', (text) => {
      const [up = 0, down = 0, udp = 0] = text.split(' ').map(Number)
      this.#bytes = { up, down, udp }
      this.#reports.emit('report')
    })
  }

  /** Returns a function that returns the bytes from now on. */
  startCounting(): () => LineBytes {
    const { up, down, udp } = this.#bytes
    return () => ({ up: this.#bytes.up - up, down: this.#bytes.down - down, udp: this.#bytes.udp - udp })
  }

  /** Resolves when the counters have been updated. */
  async nextReport(): Promise<void> {
    await once(this.#reports, 'report', { signal: this.#ended.signal })
  }

  /** Drops all packets for this long. */
  async outage(seconds: number): Promise<void> {
    this.#set({ cut: 1 })
    await sleep(seconds * 1000, undefined, { signal: this.#ended.signal })
    this.#set({ cut: 0 })
  }

  /** Spaces each connection's lost packets evenly, or makes them random again. */
  setPeriodicLoss(isPeriodic: boolean): void {
    this.#set({ periodic: isPeriodic ? 1 : 0 })
  }

  remove(): void {
    this.#emulator.kill()
  }

  #set(settings: LineSettings | Partial<Record<'cut' | 'periodic', 0 | 1>>): void {
    const words = Object.entries(settings).map(([name, value]) => `${name}=${value}`)
    this.#emulator.stdin?.write(`${words.join(' ')}\n`)
  }
}
