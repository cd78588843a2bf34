/** `npm run format [-- ARGUMENT…]`: formats the code, and applies the linter's fixes. The arguments are those of biome. */
import { spawnSync } from 'node:child_process'
import { formatPython, hasPython } from './python-rust.ts'

const args = ['node_modules/@biomejs/biome/bin/biome', 'check', '--write', '.', ...process.argv.slice(2)]
process.exitCode = spawnSync(process.execPath, args, { stdio: 'inherit' }).status ?? 1
if (hasPython()) formatPython()
else console.log('Not formatted: Python, because python3 with its module venv is missing.')
