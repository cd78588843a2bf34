/** Provides the files and the policy that run V8 under a warden in the virtual machine. */
import { readFileSync, realpathSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { listV8RuntimeFiles, RUNNER_FOLDER_IN_SANDBOX } from '../../../packages/sandbox/src/v8/files.ts'
import { RUNNER_SCRIPT_DIRECTORY, sandboxedRunnerNodeFlags } from '../../../packages/sandbox/src/v8/flags.ts'
import { formatV8PolicyLines } from '../../../packages/sandbox/src/v8/policy.ts'
import { NATIVE_BINARY_PATHS } from '../../escape/warden.ts'
import { CPIO_EXECUTABLE_MODE, CPIO_FILE_MODE, type CpioEntry } from './cpio.ts'

const NODE = '/usr/bin/node'
const FOLDER = '/usr/lib/askee/child'
const MEMORY_BYTES = 256 * 1024 * 1024

export interface GuestV8Setup {
  readonly entries: readonly CpioEntry[]
  readonly policy: string
}

export async function prepareGuestV8Setup(): Promise<GuestV8Setup> {
  const program = realpathSync(process.execPath)
  const seal = join(dirname(NATIVE_BINARY_PATHS.runner), 'libaskee_seal.so')
  const here = await listV8RuntimeFiles({ program, child: RUNNER_SCRIPT_DIRECTORY, seal })
  // Libraries keep their paths, and our own files go where a package would install them.
  const there = here.files.map(({ inside, outside }) => ({
    inside,
    outside: inside.startsWith(RUNNER_FOLDER_IN_SANDBOX) ? join(FOLDER, basename(outside)) : outside,
  }))
  const copies = [
    { from: program, to: NODE },
    ...here.files.map(({ outside }, index) => ({ from: outside, to: there[index]!.outside })),
    ...(here.interpreter === null ? [] : [{ from: here.interpreter.outside, to: here.interpreter.outside }]),
  ]
  const lines = formatV8PolicyLines(NODE, sandboxedRunnerNodeFlags([]), {
    interpreter: here.interpreter,
    files: there,
  })
  return {
    entries: copies.map(({ from, to }) => ({
      path: to.slice(1),
      mode: to.startsWith(FOLDER) ? CPIO_FILE_MODE : CPIO_EXECUTABLE_MODE,
      content: readFileSync(from),
    })),
    policy: [...lines, `memory-bytes ${MEMORY_BYTES}`].join('\n'),
  }
}
