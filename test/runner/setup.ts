/** Setup for every test file. */
import module from 'node:module'
import { fileURLToPath } from 'node:url'
import * as fc from 'fast-check'

// A fixed seed makes a failure in CI reproducible.
fc.configureGlobal({ seed: 20_261_224 })

// Threads and child processes share one compile cache.
process.env.NODE_COMPILE_CACHE ??= fileURLToPath(new URL('../../node_modules/.cache/tests', import.meta.url))
module.enableCompileCache()

// Tests name files relative to the checkout, but a package's test script starts in that package's folder.
process.chdir(fileURLToPath(new URL('../..', import.meta.url)))
