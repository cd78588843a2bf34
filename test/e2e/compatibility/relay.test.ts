import { readFileSync } from 'node:fs'
import { expect, it, onTestFinished } from 'vitest'
import { measureTaskRoundTrip, SimulatedInternetAgents } from '../../fixtures/internet/agents.ts'
import { SimulatedInternet } from '../../fixtures/internet/internet.ts'
import { grantTestConsent, TEST_CONSENT_PURPOSE } from '../../fixtures/mesh.ts'
import { compileModules } from '../../fixtures/modules.ts'
import { buildReleasedVersion, releasedVersionSkipReason } from '../../fixtures/released.ts'

it.skipIf((releasedVersionSkipReason() ?? SimulatedInternet.skipReason()) !== undefined)(
  'NET-1 CMP-2 the last release and this version compute for each other, over a relay of either version',
  async () => {
    const released = await buildReleasedVersion()
    const modules = await compileModules(['echo'])
    // Symmetric NAT allows no direct connection.
    const internet = new SimulatedInternetAgents({ routers: 'symmetric' })
    onTestFinished(async () => {
      await internet.remove()
      modules.remove()
    })
    const relayOptions = ['--relay', '--listen', '/ip4/0.0.0.0/tcp/4001']
    const relay = await internet.start('public1', relayOptions, {}, released.main)
    const bootstrap = ['--bootstrap', `/ip4/20.0.0.1/tcp/4001/p2p/${relay.node}`]
    const [older, newer] = await Promise.all([
      internet.start('home1', bootstrap, {}, released.main),
      internet.start('home2', bootstrap),
    ])
    await Promise.all([grantTestConsent(older, newer), grantTestConsent(newer, older)])
    const echo = readFileSync(modules.path('echo'))
    const computeForEachOther = (): Promise<number[]> =>
      Promise.all([older, newer].map((home) => measureTaskRoundTrip(home, echo, TEST_CONSENT_PURPOSE, 240)))

    await computeForEachOther()
    await relay.stop()
    expect((await internet.start('public1', relayOptions)).node).toBe(relay.node)
    await computeForEachOther()
  },
)
