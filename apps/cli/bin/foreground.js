// Simulates the user's programs during `askee interference measure`.
import { run } from './bundle.js'

await run('packages/scenarios/src/foreground/main.ts')
