import { errorCode, errorText, silentLogger, systemClock, systemTimers } from '@askee/core'
import type { ExecutorPolicy } from '@askee/sandbox'
import { Command } from 'commander'
import { escapeTerminalText, printJson, printToStdout } from '../terminal/output.ts'
import { type AgentClientOptions, addAgentClientOptions } from './consent/options.ts'
import { createClientFromOptions, createExecutorOption } from './options.ts'
import { formatProfile, type MachineProfile } from './profile/lines.ts'

export function createProfileCommand(): Command {
  return addAgentClientOptions(new Command('profile'))
    .description("show this computer's hardware, the activity that Askee sees, and how fast tasks run here")
    .addOption(createExecutorOption())
    .action(async (options: AgentClientOptions & { readonly executor: ExecutorPolicy }) => {
      const profile = await collectProfile(options)
      if (options.json === true) printJson(profile)
      else printToStdout(formatProfile(profile, systemClock.now()).map(escapeTerminalText).join('\n'))
    })
}

async function collectProfile(
  options: AgentClientOptions & { readonly executor: ExecutorPolicy },
): Promise<MachineProfile> {
  const { createActivitySignalSampler, readHardware } = await import('@askee/profile')
  const client = createClientFromOptions(options)
  const status = await client.status().catch(nullOnError('client/unreachable'))
  const agentSignals = status && (await client.signals().catch(nullOnError('control/not-found')))
  const watch = createActivitySignalSampler({ clock: systemClock, timers: systemTimers, datagrams: () => 0 })
  try {
    // The load of other programs is measured between two readings.
    if (agentSignals === null) await watch.read([])
    const machine = await readHardware()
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
