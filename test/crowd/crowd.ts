import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { CpuTotals } from './pretended-cpus.ts'

export interface CrowdInit {
  readonly directory: string
  readonly count: number
  /** Whole agents, or only their parts that work for a requester (`light-volunteer.ts`). Minimal ones also look for no other peers. */
  readonly kind: 'whole' | 'light' | 'minimal'
  /** The invitation that all volunteers accept. */
  readonly link: string
  readonly taskSeconds: number
  /** With `local`, whole agents listen on loopback. */
  readonly network: 'local' | 'public'
}

export interface CrowdSample extends CpuTotals {
  /** The number of peers of each volunteer that has started. */
  readonly connections: readonly number[]
  /** The real CPU time of the crowd's processes so far, in milliseconds. */
  readonly cpuTime: number
}

const HOST = fileURLToPath(new URL('host.ts', import.meta.url))
/** Volunteers per process. More would saturate its thread while they join, and a whole agent has two dozen open files. */
const PER_PROCESS = 500

/**
 * Volunteers with one slot each and pretended CPUs, in a few processes. They end when this process does.
 * Processes start in pairs, when a sample finds the earlier ones full, because ten at once would starve the requester of CPU time.
 */
export class Crowd {
  readonly #hosts: ChildProcess[] = []
  readonly #init: CrowdInit
  readonly #prefix: readonly string[]
  /** The number of volunteers that have a process. */
  #hosted = 0

  /** @param prefix the command that runs a program on the volunteers' host, such as a network namespace */
  constructor(init: CrowdInit, prefix: readonly string[] = []) {
    this.#init = init
    this.#prefix = prefix
    this.#addHosts()
  }

  get pids(): number[] {
    return this.#hosts.map(({ pid }) => pid ?? 0)
  }

  /** @throws if a process has ended */
  async sample(): Promise<CrowdSample> {
    const samples = await Promise.all(this.#hosts.map(askForSample))
    const sum = (field: keyof CpuTotals | 'cpuTime'): number =>
      samples.reduce((total, one) => total + one[field], 0)
    const connections = samples.flatMap((one) => one.connections)
    if (connections.length === this.#hosted) this.#addHosts()
    return {
      volunteers: sum('volunteers'),
      running: sum('running'),
      started: sum('started'),
      killed: sum('killed'),
      busyTime: sum('busyTime'),
      cpuTime: sum('cpuTime'),
      connections,
    }
  }

  /** Makes running and future tasks return at once. */
  finishTasks(): void {
    for (const host of this.#hosts) host.send('finish')
  }

  async stop(): Promise<void> {
    const running = this.#hosts.filter(({ exitCode, signalCode }) => exitCode === null && signalCode === null)
    await Promise.all(running.map((host) => host.kill('SIGKILL') && once(host, 'exit')))
  }

  #addHosts(): void {
    const half = Math.min(PER_PROCESS, (this.#init.count - this.#hosted) / 2)
    for (const count of [Math.ceil(half), Math.floor(half)]) if (count > 0) this.#addHost(count)
  }

  #addHost(count: number): void {
    const directory = join(this.#init.directory, String(this.#hosts.length))
    const own = JSON.stringify({ ...this.#init, count, directory })
    const [program = '', ...args] = [...this.#prefix, process.execPath, '--max-semi-space-size=64', HOST, own]
    this.#hosts.push(spawn(program, args, { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] }))
    this.#hosted += count
  }
}

function askForSample(host: ChildProcess): Promise<CrowdSample> {
  return new Promise((resolve, reject) => {
    const fail = (): void => reject(new Error('a process of the crowd has ended'))
    if (!host.connected) return fail()
    host.once('disconnect', fail).once('message', (sample: CrowdSample) => {
      host.off('disconnect', fail)
      resolve(sample)
    })
    host.send('sample')
  })
}
