import type { EngineDescription } from './executor.ts'

/** The containment layers that protect the user's files from a compromised engine, on Linux, Windows and macOS. */
const ISOLATING_LAYERS: ReadonlySet<string> = new Set(['seccomp', 'landlock', 'app-container', 'sandbox'])

/** Returns the executor's active layers that protect the user's files. The portable executor has none. */
export function listIsolatingLayers({ report = [] }: Pick<EngineDescription, 'report'>): string[] {
  return report.flatMap(({ name, state }) =>
    state === 'enforced' && ISOLATING_LAYERS.has(name) ? [name] : [],
  )
}
