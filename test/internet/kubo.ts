import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { TestContext } from 'vitest'
import type { SimulatedInternetAgents } from './agents.ts'

const PREFIX = join(import.meta.dirname, '../../node_modules/.cache/kubo')

/** Returns Kubo's command: from `KUBO`, the PATH or conda-forge. Returns undefined if it cannot be installed. */
export function findKubo(): string | undefined {
  const named = process.env.KUBO ?? 'ipfs'
  if (spawnSync(named, ['--version']).status === 0) return named
  const installed = join(PREFIX, 'bin/ipfs')
  const selection = ['--override-channels', '--channel', 'conda-forge', 'kubo=0.40.1']
  if (!existsSync(installed))
    spawnSync('micromamba', ['create', '--yes', '--quiet', '--prefix', PREFIX, ...selection])
  return existsSync(installed) ? installed : undefined
}

/** Starts Kubo on the first public host, with its default relay limits and without its outside services. */
export async function startKubo(
  { onTestFinished }: Pick<TestContext, 'onTestFinished'>,
  at: SimulatedInternetAgents,
  kubo: string,
): Promise<{ address: string; receivedBytes(): number }> {
  const env = {
    PATH: process.env.PATH,
    HOME: at.dataOf('kubo'),
    IPFS_PATH: at.dataOf('kubo'),
    IPFS_TELEMETRY: 'off',
  }
  const [program = '', ...onHost] = at.net.on('public1')
  const run = (...command: string[]): string =>
    execFileSync(program, [...onHost, ...command], { env, encoding: 'utf8' })
  run(kubo, 'init', '--empty-repo', '--profile', 'autoconf-off')
  const file = join(env.IPFS_PATH, 'config')
  const config = JSON.parse(readFileSync(file, 'utf8'))
  const changes = {
    Bootstrap: [],
    AutoTLS: { Enabled: false },
    Discovery: { MDNS: { Enabled: false } },
    DNS: { Resolvers: {} },
    Ipns: { DelegatedPublishers: [] },
    Routing: { Type: 'dht', DelegatedRouters: [] },
    Swarm: { ...config.Swarm, DisableNatPortMap: true },
    // Kubo relays only if it is public, which no peer here would confirm.
    Internal: { Libp2pForceReachability: 'public' },
  }
  writeFileSync(file, JSON.stringify({ ...config, ...changes }))
  // The timeout ends the daemon even if the test is killed.
  const daemon = spawn(program, [...onHost, 'timeout', '-k', '5', '20m', kubo, 'daemon'], {
    env,
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  const exited = new Promise((resolve) => daemon.once('exit', resolve))
  onTestFinished(async () => {
    daemon.kill()
    await exited
  })
  for await (const line of createInterface({ input: daemon.stdout })) {
    if (!line.includes('Daemon is ready')) continue
    return {
      address: `/ip4/20.0.0.1/tcp/4001/p2p/${config.Identity.PeerID}`,
      receivedBytes: () => Number(run('cat', '/sys/class/net/eth0/statistics/rx_bytes')),
    }
  }
  throw new Error('Kubo ended before it was ready')
}
