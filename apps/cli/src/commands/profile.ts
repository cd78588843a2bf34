import { errorCode, errorText, silentLogger, systemClock, systemTimers } from '@askee/core'
import type { ExecutorPolicy } from '@askee/sandbox'
import { Command } from 'commander'
import { escapeText, printData, printJson } from '../terminal/output.ts'
import { type AgentOptions, addAgentOptions } from './consent/options.ts'
import { controlClient, executorOption } from './options.ts'
import { formatProfile, type MachineProfile } from './profile/lines.ts'

export function profileCommand(): Command {
  return addAgentOptions(new Command('profile'))
    .description("show this computer's hardware, the activity that Askee sees, and how fast tasks run here")
    .addOption(executorOption())
    .action(async (options: AgentOptions & { readonly executor: ExecutorPolicy }) => {
      const profile = await collectProfile(options)
      if (options.json === true) printJson(profile)
      else printData(formatProfile(profile, systemClock.now()).map(escapeText).join('\n'))
    })
}

async function collectProfile(
  options: AgentOptions & { readonly executor: ExecutorPolicy },
): Promise<MachineProfile> {
  const { createSignalWatch, readHardware: hardware } = await import('@askee/profile')
  const client = controlClient(options)
  const status = await client.status().catch(nullOnError('client/unreachable'))
  const agentSignals = status && (await client.signals().catch(nullOnError('control/not-found')))
  const watch = createSignalWatch({ clock: systemClock, timers: systemTimers, datagrams: () => 0 })
  try {
    // The load of other programs is measured between two readings.
    if (agentSignals === null) await watch.read([])
    const machine = await hardware()
    const tried = await tryTasks((status?.executor.name as ExecutorPolicy | undefined) ?? options.executor)
    const { programs: _, ...signals } = await watch.read([])
    return {
      hardware: machine,
      signals: agentSignals ?? { ...signals, sources: [...watch.adapters()] },
      ...tried,
      agent: status === null ? 'not-running' : 'running',
    }
  } finally {
    watch.close()
  }
}

/** Returns a `catch` handler that turns an error with this code into null, and rethrows any other. */
function nullOnError(code: string): (error: unknown) => null {
  return (error) => {
    if (errorCode(error) === code) return null
    throw error
  }
}

async function tryTasks(
  policy: ExecutorPolicy,
): Promise<Pick<MachineProfile, 'executor' | 'speed' | 'problem'>> {
  const { chooseExecutor } = await import('@askee/sandbox')
  const { measureSpeed } = await import('./profile/speed.ts')
  const components = { clock: systemClock, timers: systemTimers, logger: silentLogger }
  const executor = chooseExecutor(components, { policy })
  let found: MachineProfile['executor'] = null
  try {
    await executor.start()
    const { name, engine, engineVersion, tier } = executor.describe()
    found = { name, engine, engineVersion, tier }
    return { executor: found, speed: await measureSpeed(executor), problem: null }
  } catch (error) {
    return { executor: found, speed: null, problem: errorText(error) }
  } finally {
    await executor.stop()
  }
}
