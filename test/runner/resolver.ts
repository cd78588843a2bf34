/**
 * Resolves most imports before Vitest's hook sees them. That hook sends a message to the main process for each import, and an
 * agent has thousands, which every end-to-end file loads again. The price is that `vi.mock` and watch mode miss these imports.
 */
import { type ResolveFnOutput, registerHooks } from 'node:module'

const RELATIVE_FILE = /^\.\.?\/.*\.[jt]s$/
const PACKAGE_NAME = /^[@a-z][^:?]*$/
/** The package that a URL belongs to, or else its folder. */
const SCOPE = /^.*\/(?:node_modules\/(?:@[^/]+\/)?[^/]+|(?:apps|packages)\/[^/]+(?=\/src))\/|^.*\//

const packages = new Map<string, ResolveFnOutput>()

registerHooks({
  resolve(specifier, context, nextResolve) {
    const { parentURL = '', conditions } = context
    if (!parentURL.startsWith('file:') || !Array.from(conditions).includes('import'))
      return nextResolve(specifier, context)
    if (specifier.startsWith('node:')) return { url: specifier, shortCircuit: true }
    if (RELATIVE_FILE.test(specifier)) {
      const format = specifier.endsWith('.ts') ? 'module-typescript' : undefined
      return { url: new URL(specifier, parentURL).href, format, shortCircuit: true }
    }
    if (!PACKAGE_NAME.test(specifier)) return nextResolve(specifier, context)
    const key = `${SCOPE.exec(parentURL)?.[0]} ${specifier}`
    const resolved = packages.get(key) ?? nextResolve(specifier, context)
    packages.set(key, resolved)
    return { ...resolved, shortCircuit: true }
  },
})
