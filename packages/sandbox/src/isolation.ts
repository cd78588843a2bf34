import type { EngineDescription } from './executor.ts'

/** The layers that keep a broken engine from the user's files, on Linux, Windows and macOS. */
const ISOLATING_LAYERS: ReadonlySet<string> = new Set(['seccomp', 'landlock', 'app-container', 'sandbox'])

/** The isolating layers that an executor enforces. Any of them makes it stronger than the portable one, even at the tier `process`. */
export function isolationOf({ report = [] }: Pick<EngineDescription, 'report'>): string[] {
  return report.flatMap(({ name, state }) =>
    state === 'enforced' && ISOLATING_LAYERS.has(name) ? [name] : [],
  )
}
