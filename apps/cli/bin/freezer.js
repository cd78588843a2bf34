// Watches for user input and freezes tasks: see packages/freezer.
import { run } from './bundle.js'

await run('packages/freezer/src/process/main.ts')
