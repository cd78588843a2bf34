/** `askee build` puts two lines of shell before each module that it links, so that configure scripts and makefiles can run it. */
import { utf8 } from '@askee/core'

/** Programs on users' disks begin with this text, so it must not change. */
const LAUNCHER = `#!/bin/sh
exec "\${ASKEE_BUILD_RUN:?this program is a task. Start it with askee run, or within askee build}" "$0" "$@"
`

export function withLauncher(module: Uint8Array): Uint8Array {
  const launcher = utf8(LAUNCHER)
  const program = new Uint8Array(launcher.byteLength + module.byteLength)
  program.set(launcher)
  program.set(module, launcher.byteLength)
  return program
}

/** Returns the module in a program of `askee build`, and any other bytes unchanged. */
export function withoutLauncher(program: Uint8Array): Uint8Array {
  const launcher = utf8(LAUNCHER)
  return launcher.every((byte, i) => program[i] === byte) ? program.subarray(launcher.byteLength) : program
}
