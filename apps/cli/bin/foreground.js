// Simulates the user's programs during `askee interference measure`: see src/foreground/main.ts.
import { run } from './bundle.js'

await run('apps/cli/src/foreground/main.ts')
