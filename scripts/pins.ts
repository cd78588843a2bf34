/** Finds the dependencies that the repository pins to an exact version, and reports those that have a newer patch release. */

export type Ecosystem = 'npm' | 'Cargo' | 'PyPI'

export interface Pin {
  readonly ecosystem: Ecosystem
  readonly name: string
  readonly version: string
  /** The first file that has this pin. */
  readonly file: string
}

export interface PatchReport {
  readonly text: string
  /** Whether every lookup succeeded and found no newer patch. */
  readonly isCurrent: boolean
}

/** The files that can pin a dependency. Python packages are also pinned in the scripts and tests that install them. */
export const PINNING_FILES = /(^|\/)package\.json$|\.(toml|txt|ts|py|sh|ya?ml)$|^\.ci\//

const NPM_SECTIONS = [
  'dependencies',
  'devDependencies',
  'optionalDependencies',
  'peerDependencies',
  'overrides',
]
const NPM_PIN = /^(?:npm:(?<alias>@?[\w./-]+)@)?(?<version>\d+\.\d+\.\d+[\w.+-]*)$/
const CARGO_PIN = /^(?<name>[\w-]+) *= *(?:\{[^}]*?\bversion *= *)?"= *(?<version>\d[^"]*)"/gm
const PYTHON_PIN = /(?<=^|[\s'"])(?<name>[a-z][\w.-]*)(?:\[[\w,-]+\])?==(?<version>\d+\.\d[\w.]*)/gim
const VERSION = /^(\d+)\.(\d+)(?:\.(\d+))?(.*)$/
/** The suffixes of a version that is not a prerelease. */
const FINAL_SUFFIX = /^(\.\d+)*(\.post\d+)?(\+.*)?$/

/** Lists each pin once, except those of the repository's own packages. @param files the content of each file, by path */
export function findPins(files: ReadonlyMap<string, string>): Pin[] {
  const ownPackages = new Set<string>()
  const pins = new Map<string, Pin>()
  for (const [file, text] of files) {
    const add = (
      ecosystem: Ecosystem,
      { name = '', version = '' }: Record<string, string | undefined> = {},
    ) => {
      const key = `${ecosystem} ${name} ${version}`
      if (!pins.has(key)) pins.set(key, { ecosystem, name, version, file })
    }
    if (file.endsWith('package.json')) {
      const manifest = JSON.parse(text)
      ownPackages.add(manifest.name)
      const manager = Object.fromEntries([manifest.packageManager?.split('@') ?? []])
      for (const section of [manager, ...NPM_SECTIONS.map((name) => manifest[name])])
        for (const pin of listNpmPins(section)) add('npm', pin)
    } else if (file.endsWith('Cargo.toml'))
      for (const { groups } of text.matchAll(CARGO_PIN)) add('Cargo', groups)
    else for (const { groups } of text.matchAll(PYTHON_PIN)) add('PyPI', groups)
  }
  return [...pins.values()].filter(({ ecosystem, name }) => ecosystem !== 'npm' || !ownPackages.has(name))
}

function listNpmPins(section: object = {}): { name: string; version: string }[] {
  return Object.entries(section).flatMap(([name, range]) => {
    if (typeof range === 'object') return listNpmPins(range)
    const { alias = name, version } = NPM_PIN.exec(range)?.groups ?? {}
    return version === undefined ? [] : [{ name: alias, version }]
  })
}

/** Returns the major and minor part of a version. */
export function releaseLineOf(version: string): string {
  return version.split('.', 2).join('.')
}

/**
 * Returns the newest published version in the pin's release line, if it is newer. Prereleases count only if the pin is one.
 * @throws if the registry lists nothing in that line, because such a list says nothing about the pin
 */
export function findNewerPatch(pinned: string, published: readonly string[]): string | undefined {
  const line = releaseLineOf(pinned)
  const candidates = published.filter(
    (one) => releaseLineOf(one) === line && (isFinal(one) || !isFinal(pinned)),
  )
  const newest = candidates.sort(compareInLine).at(-1)
  if (newest === undefined) throw new Error(`the registry lists no version ${line}`)
  return compareInLine(newest, pinned) > 0 ? newest : undefined
}

function isFinal(version: string): boolean {
  return FINAL_SUFFIX.test(VERSION.exec(version)?.[4] ?? '?')
}

function compareInLine(a: string, b: string): number {
  const patchOf = (version: string): number => Number(VERSION.exec(version)?.[3] ?? 0)
  const suffixOf = (version: string): string => VERSION.exec(version)?.[4] ?? ''
  return (
    patchOf(a) - patchOf(b) ||
    Number(isFinal(a)) - Number(isFinal(b)) ||
    suffixOf(a).localeCompare(suffixOf(b), 'en', { numeric: true })
  )
}

/** @param lookUp returns published versions of a package, including the newest in the pin's release line */
export async function reportNewerPatches(
  pins: readonly Pin[],
  lookUp: (pin: Pin) => Promise<readonly string[]>,
): Promise<PatchReport> {
  const outdated: string[] = []
  const failed: string[] = []
  const waiting = pins.values()
  const work = async (): Promise<void> => {
    for (const pin of waiting) {
      const label = `${pin.ecosystem} ${pin.name} ${pin.version}`
      try {
        const newer = findNewerPatch(pin.version, await lookUp(pin))
        if (newer !== undefined) outdated.push(`${label} has the patch ${newer} (${pin.file})`)
      } catch (error) {
        failed.push(`${label} could not be checked: ${(error as Error).message}`)
      }
    }
  }
  await Promise.all([work(), work(), work()])
  const current = pins.length - outdated.length - failed.length
  const summary = `Pinned dependencies: ${current} current, ${outdated.length} with a newer patch, ${failed.length} not checked.`
  return {
    text: `${[...outdated.sort(), ...failed.sort(), summary].join('\n')}\n`,
    isCurrent: current === pins.length,
  }
}
