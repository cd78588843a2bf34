import { once } from 'node:events'
import { chooseExecutor } from '@askee/sandbox'
import { invite, showRevocation } from '../simulate/design/steps/consent.ts'
import { showIdleDetection } from '../simulate/design/steps/idle.ts'
import { Testbed } from '../simulate/design/testbed.ts'
import { SimulatedFleet } from '../simulate/fleet.ts'
import { EXECUTOR_COMPONENTS } from '../simulate/simulate.ts'
import { checkApp } from './app.ts'
import { APP_CHECKS, type Observation, runCheck, type SelfTestCheck } from './checks.ts'
import { checkContainment, checkSandbox } from './sandbox.ts'
import { checkIdleSensor, checkLoadSensors, checkSensorAccuracy, readSensors } from './sensors.ts'

/** When the app's checks and all checks must have ended, from the start of this process. The rest of two minutes is for cleaning up. */
const APP_DEADLINE_MS = 90_000
const DEADLINE_MS = 110_000

/**
 * Checks the real parts of this computer, and yields the outcome of each check.
 * @param app the command line that starts the desktop app; empty if there is none
 * @param folder an empty folder for the app's data and screenshots
 */
export async function* runSelfTest(
  app: readonly string[],
  folder: string,
  interrupted: AbortSignal,
): AsyncGenerator<SelfTestCheck> {
  const ended = new AbortController()
  const timers = [APP_DEADLINE_MS, DEADLINE_MS].map((deadline) =>
    AbortSignal.timeout(Math.max(0, Math.round(deadline - performance.now()))),
  )
  const [appSignal = interrupted, signal = interrupted] = timers.map((timer) =>
    AbortSignal.any([interrupted, ended.signal, timer]),
  )
  const fleet = await SimulatedFleet.create()
  const bed = new Testbed(fleet, 'best', signal)
  const executor = chooseExecutor(EXECUTOR_COMPONENTS, { policy: 'best' })
  /** Running out of time shows nothing about the part, because tasks wait for all other programs. */
  const timeOut = async (): Promise<{ unchecked: string }> => {
    if (!signal.aborted) await once(signal, 'abort')
    return { unchecked: 'there was not enough time. Close busy programs, and try again' }
  }
  const inTime = <T>(work: Promise<T>): Promise<T | { unchecked: string }> =>
    Promise.race<T | { unchecked: string }>([work, timeOut()]).catch<{ unchecked: string }>(
      (error: unknown) => (signal.aborted ? timeOut() : Promise.reject(error)),
    )
  const run = (name: SelfTestCheck['name'], observe: () => Promise<Observation>): Promise<SelfTestCheck> =>
    runCheck(name, () => (signal.aborted ? timeOut() : inTime(observe())))
  const launchProject = bed.launch('project', 'A')
  const launchLaptop = bed.launch('volunteer', '1', { isInUse: true })
  const machines = async () => ({ follower: await launchProject, laptop: await launchLaptop })
  const invitation = launchProject.then(({ client }) =>
    client.createInvitation({
      name: 'Self-test',
      purpose: 'Testing this computer. This consent is deleted when the test ends.',
      kinds: ['scientific-compute'],
    }),
  )
  // Each failure is reported by the check that needs the result.
  void Promise.allSettled([launchLaptop, invitation])
  try {
    const code =
      app.length === 0 ? undefined : await inTime(invitation.then(({ code }) => code)).catch(() => undefined)
    const detail = app.length === 0 ? 'the desktop app is not installed' : 'no agent started'
    if (typeof code === 'string') yield* checkApp(app, folder, code, appSignal)
    else for (const name of APP_CHECKS) yield { name, status: 'unchecked', detail }

    const sensors = readSensors()
    yield await run('idle-sensor', () => sensors.then(checkIdleSensor))
    yield await run('load-sensors', () => sensors.then(checkLoadSensors))
    const started = executor.start()
    yield await run('sandbox', () => started.then(() => checkSandbox(executor, folder)))
    yield await run('containment', () => started.then(() => checkContainment(executor)))
    const freezing = await run('freezing', async () => {
      const { follower, laptop } = await machines()
      // Without a consent, the laptop has no reason to watch its user.
      await invite(follower, [laptop])
      await bed.waitFor(
        'the rules to apply',
        async () => (await laptop.client.state()).reasons[0]?.source === 'rules',
      )
      await showIdleDetection(bed, { follower, laptop })
      return 'a task waited for a simulated user to leave, and used no CPU time after they returned'
    })
    yield freezing
    yield await run('revoking', async () =>
      freezing.status === 'passed'
        ? showRevocation(bed, await machines()).then(() => 'ending a consent ended its running task')
        : { unchecked: 'it needs a frozen task' },
    )
    // Only the library would count the load of the test's agents.
    yield await run('sensor-match', () => fleet.stop().then(() => checkSensorAccuracy()))
  } finally {
    ended.abort()
    await Promise.all([fleet.stop(), executor.stop()])
  }
}
