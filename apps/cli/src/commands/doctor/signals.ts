import type { SignalsView } from '@askee/client'
import { systemClock, systemTimers } from '@askee/core'

/** Which signals (user input, battery and so on) this machine can read for the user's rules. */
export interface SignalSupport {
  /** Whether the user's input is detected; `nobody` if no one is logged in at a screen. */
  readonly input: 'detected' | 'unknown' | 'nobody'
  /** The signals that this machine cannot read. Rules that depend on them have no effect. */
  readonly unknown: readonly string[]
}

/**
 * Checks which signals are available on this machine.
 * @param agent the signals that the running agent reads, or null. They take precedence over this process's own readings,
 * because the agent may run in another login session
 */
export async function checkSignalSupport(agent: SignalsView | null): Promise<SignalSupport> {
  const { input, battery, temperature, metered, memory } = agent?.sources.length ? agent : await readSignals()
  const signals = { battery, temperature, 'metered network': metered, 'other programs': memory }
  return {
    input: typeof input === 'number' ? 'detected' : (input ?? 'unknown'),
    unknown: Object.entries(signals).flatMap(([name, value]) => (value === null ? [name] : [])),
  }
}

async function readSignals(): Promise<Omit<SignalsView, 'sources'>> {
  const { createActivitySignalSampler } = await import('@askee/profile')
  const watch = createActivitySignalSampler({ clock: systemClock, timers: systemTimers, datagrams: () => 0 })
  return watch.read([]).finally(() => watch.close())
}

const INPUT_TEXT: Readonly<Record<SignalSupport['input'], string>> = {
  detected: 'your input is detected',
  unknown: 'your input cannot be detected, so by default nothing is computed',
  nobody: 'nobody is logged in at a screen',
}

export function formatSignalSupport({ input, unknown }: SignalSupport): string[] {
  const rules = `rules       not enforced, because this computer does not report them: ${unknown.join(', ')}`
  return [`idleness    ${INPUT_TEXT[input]}`, ...(unknown.length > 0 ? [rules] : [])]
}
