// Simulates the user's programs during `askee interference measure`.
import { run } from './bundle.js'

await run('packages/simulator/src/scenarios/foreground/main.ts')
