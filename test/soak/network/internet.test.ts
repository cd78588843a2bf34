import { readFileSync } from 'node:fs'
import { beforeAll, describe, expect, it, type TestContext } from 'vitest'
import { recordFigure } from '../../bench/record-figure.ts'
import { measureTaskRoundTrip, SimulatedInternetAgents } from '../../fixtures/internet/agents.ts'
import { SimulatedInternet } from '../../fixtures/internet/internet.ts'
import {
  grantTestConsent,
  type RunningAgent,
  TEST_CONSENT_PURPOSE,
  waitForCondition,
} from '../../fixtures/mesh.ts'
import { compileModules } from '../../fixtures/modules.ts'

/** Timeout for each step of a test. Steps take only seconds on an idle machine. */
const LIMIT_SECONDS = 120

/** How long the laptop sleeps: long enough for the relay and its peers to drop it. */
const SLEEP_MS = 3 * 60_000

/** Clock ticks per second in /proc. The value is the same on every Linux that runs Node. */
const TICKS_PER_SECOND = 100

const skipReason = SimulatedInternet.skipReason()
let echo: Uint8Array

function createInternet(
  { onTestFinished }: Pick<TestContext, 'onTestFinished'>,
  init?: ConstructorParameters<typeof SimulatedInternetAgents>[0],
): SimulatedInternetAgents {
  const made = new SimulatedInternetAgents(init)
  onTestFinished(() => made.remove())
  return made
}

/** Submits a task from each agent in a simulated home network, and returns the seconds until the last result. */
async function computeForEachOther(when: string, homes: readonly RunningAgent[]): Promise<number> {
  const seconds = await Promise.all(
    homes.map((home) => measureTaskRoundTrip(home, echo, TEST_CONSENT_PURPOSE, LIMIT_SECONDS)),
  )
  process.stderr.write(`${when}: ${seconds.map((each) => each.toFixed(1)).join(' and ')} s to the result\n`)
  return Math.max(...seconds)
}

async function twoHomes(at: SimulatedInternetAgents, relay: RunningAgent, address?: string) {
  return withMutualConsent(['home1', 'home2'].map((host) => at.home(host, relay, address)))
}

async function withMutualConsent(starting: readonly Promise<RunningAgent>[]) {
  const homes = await Promise.all(starting)
  const [a, b] = homes as [RunningAgent, RunningAgent]
  await Promise.all([grantTestConsent(a, b), grantTestConsent(b, a)])
  return homes
}

describe.skipIf(skipReason !== undefined)(
  `homes behind routers${skipReason ? ` (${skipReason})` : ''}`,
  () => {
    beforeAll(async () => {
      const modules = await compileModules(['echo'])
      echo = readFileSync(modules.path('echo'))
      modules.remove()
    })

    it('NET-1 NET-4 two agents behind NAT compute for each other over a direct connection, even after an address change', async (test) => {
      const at = createInternet(test)
      let relay = await at.relay()
      expect(relay.addresses).toContain(`/ip4/20.0.0.1/tcp/4001/p2p/${relay.node}`)
      const homes = await twoHomes(at, relay)
      await computeForEachOther('first', homes)
      await at.connectedDirectly()
      await relay.stop()
      await computeForEachOther('without the relay', homes)
      relay = await at.relay()
      at.net.move(2, 77)
      await computeForEachOther('after the relay restarted and an address changed', homes)
    })

    it('NET-1 a restarted agent finds a peer and computes a task (M-18)', async (test) => {
      const at = createInternet(test)
      const relay = await at.relay()
      const [requester, volunteer] = (await twoHomes(at, relay)) as [RunningAgent, RunningAgent]
      await volunteer.stop()
      const computed = measureTaskRoundTrip(requester, echo, TEST_CONSENT_PURPOSE, LIMIT_SECONDS)
      const started = performance.now()
      const again = await at.home('home2', relay)
      const ready = performance.now()
      await waitForCondition('a peer', async () => (await again.client.status()).peers.length > 0)
      const met = performance.now()
      await computed
      const seconds = [ready, met, performance.now()].map((at) => ((at - started) / 1000).toFixed(1))
      process.stderr.write(
        `from start: ready ${seconds[0]} s, first peer ${seconds[1]} s, first task ${seconds[2]} s\n`,
      )
    })

    // These tests wait for minutes, so they run concurrently.
    it.concurrent('NET-1 NET-4 two agents behind symmetric NAT compute for each other over the relay', async (test) => {
      const at = createInternet(test, { routers: 'symmetric' })
      const relay = await at.relay()
      const homes = await twoHomes(at, relay)
      await computeForEachOther('first', homes)
      await relay.stop()
      await at.relay()
      await computeForEachOther('after the relay restarted', homes)
      at.net.move(1, 77)
      await computeForEachOther('after an address changed', homes)
      at.net.disconnect('router1')
      await expect(
        measureTaskRoundTrip(homes[1] as RunningAgent, echo, TEST_CONSENT_PURPOSE, 5),
      ).rejects.toThrow('not within')
      at.net.reconnect('router1')
      await computeForEachOther('after the line was cut', homes)
    })

    it.concurrent('RTE-3 two agents behind NAT still compute for each other when one of their two relays stalls', async (test) => {
      const at = createInternet(test, { hosts: 2, routers: 'symmetric' })
      const relays = [await at.relay('public1'), await at.relay('public2')]
      const homes = await withMutualConsent(
        ['home1', 'home2'].map((host) => at.homeWithTwoRelays(host, relays)),
      )
      const areReached = async (): Promise<boolean> => {
        const all = await Promise.all(homes.map(({ client }) => client.status()))
        return all.every(({ addresses }) =>
          relays.every(({ node }) => addresses.some((address) => address.includes(`${node}/p2p-circuit`))),
        )
      }
      await waitForCondition('homes reached over both relays', areReached)
      await computeForEachOther('first', homes)
      for (const [i, relay] of relays.entries()) {
        const wake = relay.sleep()
        await computeForEachOther(`while relay ${i + 1} stands still`, homes)
        wake()
        await waitForCondition('homes reached over both relays again', areReached)
      }
    })

    it.concurrent('NET-4 a laptop is reachable again after it wakes', async (test) => {
      const at = createInternet(test)
      const homes = await twoHomes(at, await at.relay())
      await computeForEachOther('first', homes)
      const [awake, laptop] = homes as [RunningAgent, RunningAgent]
      const wake = laptop.sleep()
      await new Promise((resolve) => setTimeout(resolve, SLEEP_MS))
      expect((await awake.client.status()).peers).not.toContain(laptop.node)
      wake()
      recordFigure('NET-4', await computeForEachOther('after one of them slept', homes))
    })

    it.concurrent('NET-5 an agent without peers keeps running, and stops on request', async (test) => {
      const at = createInternet(test, { homes: 1 })
      const relay = await at.relay()
      await relay.kill()
      const home = await at.home('home1', relay)
      await new Promise((resolve) => setTimeout(resolve, 15_000))
      const measure = async () => {
        const before = cpuSeconds(home.pid)
        await new Promise((resolve) => setTimeout(resolve, 30_000))
        return ((cpuSeconds(home.pid) - before) / 30) * 100
      }
      let percent = await measure()
      // On a slow machine the first measurement includes start-up work.
      if (percent >= 1) percent = await measure()
      recordFigure('NET-5', percent)
      expect((await home.client.status()).peers).toEqual([])
      await home.stop()
    })

    it('NET-1 two agents in home networks compute for each other over IPv6 only', async (test) => {
      const at = createInternet(test)
      for (const host of ['home1', 'home2']) at.net.onlyIPv6(host)
      const relay = await at.relay()
      const homes = await twoHomes(at, relay, '/ip6/2a10:b0::1')
      await computeForEachOther('over IPv6 alone', homes)
      await at.connectedDirectly()
    })
  },
)

/** Returns a process's user plus system CPU time, in seconds. */
function cpuSeconds(pid: number): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8')
    .replace(/^.*\) /, '')
    .split(' ')
  return (Number(fields[11]) + Number(fields[12])) / TICKS_PER_SECOND
}
