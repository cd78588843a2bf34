import type { Clock, Timers, Timestamp } from '@askee/core'
import { systemSensors } from '../system/index.ts'
import type { Input, InputAdapter } from './adapter.ts'
import { Bus } from './bus.ts'
import { gnomeInput } from './gnome.ts'
import { logindInput } from './logind.ts'
import { swayidleInput } from './swayidle.ts'
import { x11Input } from './x11.ts'

export interface InputReading {
  readonly input: Timestamp | 'nobody' | null
  /** Each adapter's reading, for `askee profile`. */
  readonly adapters: readonly { readonly name: string; readonly input: Input }[]
}

export interface InputWatchComponents {
  readonly clock: Clock
  readonly timers: Timers
}

export interface InputWatch {
  read(now: Timestamp): Promise<InputReading>
  close(): void
}

/** Matches a local X display. Input on a remote display happens at another machine. */
const LOCAL_DISPLAY = /^(?:unix)?:\d/

export type Environment = Readonly<Record<string, string | undefined>>

/** The input adapters that may work on this system. */
function adaptersOf(
  { clock, timers }: InputWatchComponents,
  platform: NodeJS.Platform,
  env: Environment,
): readonly InputAdapter[] {
  if (platform === 'win32') return [systemInput('GetLastInputInfo')]
  if (platform === 'darwin') return [systemInput('iohid')]
  const { DISPLAY = '', WAYLAND_DISPLAY = '' } = env
  const own =
    WAYLAND_DISPLAY !== '' ? [gnomeInput(new Bus('session', timers)), swayidleInput(() => clock.now())] : []
  const x11 = WAYLAND_DISPLAY === '' && LOCAL_DISPLAY.test(DISPLAY) ? [x11Input(DISPLAY, timers)] : []
  return [...own, ...x11, logindInput(new Bus('system', timers))]
}

function systemInput(name: string): InputAdapter {
  return {
    name,
    async read(now) {
      const idle = systemSensors?.idleTime() ?? null
      return idle === null ? null : now - idle
    },
    close() {},
  }
}

/** Watches the time of the last user input across all adapters. */
export function watchUserInput(
  components: InputWatchComponents,
  platform: NodeJS.Platform = process.platform,
  env: Environment = process.env,
): InputWatch {
  const adapters = adaptersOf(components, platform, env)
  const hasScreen = platform !== 'linux' || Boolean(env.WAYLAND_DISPLAY)
  return {
    async read(now) {
      const readings = await Promise.all(
        adapters.map(async (adapter) => ({ name: adapter.name, input: await adapter.read(now) })),
      )
      return {
        input: latest(
          readings.map(({ input }) => input),
          hasScreen,
        ),
        adapters: readings,
      }
    },
    close() {
      for (const adapter of adapters) adapter.close()
    },
  }
}

/** The latest input that any adapter reports; `nobody` on a machine without a screen. */
function latest(inputs: readonly Input[], hasScreen: boolean): InputReading['input'] {
  const times = inputs.filter((input) => typeof input === 'number')
  if (times.length > 0) return Math.max(...times)
  if (inputs.includes(null)) return null
  return inputs.includes('nobody') || !hasScreen ? 'nobody' : null
}
