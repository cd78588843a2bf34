import { getOrInsert } from '@askee/core'
import { describeTimeZone } from './time-zone.ts'

type Variables = Readonly<Record<string, string>>

/** Returns all variables of a task, given the researcher's time zone and the variables that the job sets. */
export type EnvironmentCompleter = (zone: string, env?: Variables) => Variables

/** A program of `askee cc` contains this name if it can compute or format local times. */
const ZONE_VARIABLE = 'ASKEE_ZONE'

/** Python has its own database of zones. */
export const completeScriptEnvironment: EnvironmentCompleter = (zone, env) => ({
  ...(zone !== 'UTC' && { TZ: zone }),
  ...env,
})

/** Gives a compiled program its home folder, and the time zone if it can use that. */
export function createProgramCompleter(module: Uint8Array): EnvironmentCompleter {
  const takesZone = Buffer.from(module.buffer, module.byteOffset, module.byteLength).includes(ZONE_VARIABLE)
  const zones = new Map<string, string>()
  return (zone, env) => {
    const name = env?.TZ ?? zone
    const described = takesZone && name !== 'UTC' && getOrInsert(zones, name, () => describeTimeZone(name))
    return { HOME: '/home', ...(described && { [ZONE_VARIABLE]: described }), ...env }
  }
}
