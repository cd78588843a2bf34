// An agent on a simulated machine: see src/simulate/design/machine/main.ts.
import { run } from './bundle.js'

await run('apps/cli/src/simulate/design/machine/main.ts')
