// The agents of the practice project: see src/practice/main.ts.
import { run } from './bundle.js'

await run('apps/cli/src/practice/main.ts')
