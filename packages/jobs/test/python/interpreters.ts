import { spawnSync } from 'node:child_process'
import type { InterpreterRuntime } from '../../src/python/runtime.ts'

const FIND = 'import sys; assert sys.version_info >= (3, 15); print(sys.executable)'
/** The interpreter itself, which needs no PATH and starts faster than a version manager's wrapper. */
export const PYTHON = spawnSync('python3', ['-c', FIND], { encoding: 'utf8' }).stdout?.trim() ?? ''
export const hasPython = PYTHON !== ''
/** A runtime that cannot be started. */
export const ABSENT_RUNTIME: InterpreterRuntime = { module: 'absent.wasm', library: [], args: [], env: {} }
