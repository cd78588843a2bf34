// Watches for user input and freezes tasks: see packages/idle/src/freezer.
import { run } from './bundle.js'

await run('packages/idle/src/freezer/process/main.ts')
