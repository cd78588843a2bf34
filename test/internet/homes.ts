import { expect, type TestContext } from 'vitest'
import { runAskeeInReusedProcess } from '../e2e/askee.ts'
import { type RunningAgent, TEST_CONSENT_PURPOSE, waitForCondition } from '../e2e/mesh.ts'
import { SimulatedInternetAgents } from './agents.ts'

export interface Homes {
  readonly researcher: RunningAgent
  readonly volunteer: RunningAgent
}

/** Creates an internet whose first two homes lack IPv6, which would connect them without STUN. */
export function createIPv4Internet(
  { onTestFinished }: Pick<TestContext, 'onTestFinished'>,
  ...args: ConstructorParameters<typeof SimulatedInternetAgents>
): SimulatedInternetAgents {
  const at = new SimulatedInternetAgents(...args)
  onTestFinished(() => at.remove())
  for (const host of ['home1', 'home2']) at.net.onlyIPv4(host)
  return at
}

/** Runs a command against the agent on a host, and returns all that it prints. */
export async function askeeOn(at: SimulatedInternetAgents, host: string, ...args: string[]): Promise<string> {
  const { stdout, stderr } = await runAskeeInReusedProcess([...args, '--data', at.dataOf(host)])
  return stdout + stderr
}

/**
 * Starts a researcher with `options` in the first home, and a volunteer who has only the invitation in the second.
 * @param beforeConsent runs while the volunteer reads the terms
 */
export async function inviteVolunteer(
  at: SimulatedInternetAgents,
  options: readonly string[],
  beforeConsent?: (homes: Homes) => Promise<void>,
): Promise<Homes> {
  const [researcher, volunteer] = await Promise.all([at.start('home1', options), at.start('home2', [])])
  await waitForCondition('a reservation', async () =>
    (await researcher.client.status()).addresses.some((one) => one.includes('/p2p-circuit')),
  )
  const terms = ['--name', 'Lab', '--purpose', TEST_CONSENT_PURPOSE, '--bandwidth-mbps', '100']
  await askeeOn(at, 'home1', 'invite', 'create', ...terms)
  // The QR code's short link makes the volunteer fetch the terms through the relay.
  const [{ code }] = JSON.parse(await askeeOn(at, 'home1', 'invite', 'list', '--json'))
  const shown = await askeeOn(at, 'home2', 'join', code)
  const hash = /--accept-terms ([0-9a-f]{64})/.exec(shown)?.[1]
  expect(hash, shown).toBeDefined()
  await beforeConsent?.({ researcher, volunteer })
  await askeeOn(at, 'home2', 'join', code, '--accept-terms', hash as string)
  return { researcher, volunteer }
}

/** Returns the kind and reason of an agent's path to a peer, such as `direct hole-punched`. */
export async function pathBetween(from: RunningAgent, to: RunningAgent): Promise<string | undefined> {
  const path = (await from.client.status()).paths?.find(({ node }) => node === to.node)
  return path && `${path.kind} ${path.reason}`
}

/** Waits until both agents report this path to each other. */
export async function expectPath({ researcher, volunteer }: Homes, path: string): Promise<void> {
  const both = (): Promise<unknown> =>
    Promise.all([pathBetween(researcher, volunteer), pathBetween(volunteer, researcher)])
  await expect.poll(both, { timeout: 180_000, interval: 250 }).toEqual([path, path])
}
