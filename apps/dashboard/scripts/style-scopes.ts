export interface ScopedSheet {
  readonly name: string
  readonly css: string
  /** The paths of the components that may use the sheet's classes. */
  readonly scope: readonly string[]
}

export interface Component {
  readonly path: string
  readonly source: string
}

/**
 * Checks that a scoped sheet styles only its own components. A class or id that the shared CSS does not name belongs to one
 * sheet. Each selector of that sheet must require one of them, and no other sheet or component may use them.
 */
export function findScopeViolations(
  sharedCss: string,
  sheets: readonly ScopedSheet[],
  components: readonly Component[],
): string[] {
  const shared = new Set(listSelectors(sharedCss).flatMap(listNames))
  const listOwnNames = (selector: string): string[] => listNames(selector).filter((name) => !shared.has(name))
  const owners = new Map<string, ScopedSheet>()
  const violations = new Set<string>()
  for (const sheet of sheets) {
    for (const selector of listSelectors(sheet.css)) {
      // A name inside :not() or :is() is not required for a match.
      if (listOwnNames(selector.replace(/\([^)]*\)/g, '')).length === 0)
        violations.add(`${sheet.name}: "${selector}" has no class of this sheet`)
      for (const name of listOwnNames(selector)) {
        const owner = owners.get(name) ?? sheet
        owners.set(name, owner)
        if (owner !== sheet) violations.add(`${sheet.name}: ${name} belongs to ${owner.name}`)
      }
    }
  }
  for (const { path, source } of components) {
    for (const name of listUsedNames(source)) {
      const owner = owners.get(name)
      if (owner !== undefined && !owner.scope.includes(path))
        violations.add(`${path}: ${name} belongs to ${owner.name}`)
    }
  }
  return [...violations]
}

function listSelectors(css: string): string[] {
  const preludes: string[] = css.replace(/\/\*.*?\*\//gs, '').match(/[^{};]+(?=\{)/g) ?? []
  return preludes
    .map((prelude) => prelude.trim())
    .filter((prelude) => !/^(?:@|from\b|to\b|\d)/.test(prelude))
    .flatMap((prelude) => prelude.split(/,\s*(?![^(]*\))/))
}

function listNames(selector: string): string[] {
  return selector.match(/[.#][a-z][\w-]*/gi) ?? []
}

/** Returns the classes and ids that JSX attributes spell out, as `.name` and `#name`. */
function listUsedNames(source: string): string[] {
  const attributes = source.matchAll(/(class|\bid)=("[^"]*"|\{(?:[^{}]|\{[^{}]*\})*\})/gi)
  return [...attributes].flatMap(([, attribute, value = '']) => {
    const literals = value.replace(/[=!]== '[^']*'/g, '').match(/"[^"]*"|'[^']*'|[`}][\w -]+/g) ?? []
    const words: string[] = literals.join(' ').match(/[\w-]+/g) ?? []
    return words.map((word) => `${attribute === 'id' ? '#' : '.'}${word}`)
  })
}
