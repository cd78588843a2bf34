import { chmod, mkdtemp, realpath, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { AskeeError, type Timers } from '@askee/core'
import { FRAME_TYPES } from '../frames.ts'
import { locateNativeBinaries } from '../native/locate.ts'
import { buildBasePolicy } from '../native/policy.ts'
import { startProgramWithoutHelper as start } from '../native/program-starter.ts'
import { startWarden } from '../native/warden-start.ts'
import { buildV8PolicyLines } from './policy.ts'

/**
 * Runs JavaScript in the runner's place, as if a task had broken out of its engine. Linux only.
 * @param folder an existing folder for the script. The caller removes it
 * @returns how the attempt failed, or null if it succeeded
 * @throws AskeeError `sandbox/*` if Node does not start under a warden here
 */
export async function attemptUnderWarden(
  timers: Timers,
  code: string,
  folder: string,
): Promise<string | null> {
  const binaries = locateNativeBinaries()
  const warden = 'missing' in binaries ? binaries.wardenAlone : binaries.warden
  if (warden === undefined) throw new AskeeError('sandbox/native-missing', 'expected a warden')
  const child = await mkdtemp(join(folder, 'probe-'))
  // It waits for a byte, so that a kill is not mistaken for a failed start.
  const script = `const fs = require('node:fs')
    const send = (type, text) => fs.writeSync(1, Buffer.from([0x41, 0x4b, 1, type, text.length, 0, 0, 0, ...Buffer.from(text)]))
    send(${FRAME_TYPES.hello}, '\\x01\\x00probe')
    fs.readSync(0, Buffer.alloc(1))
    ;(async () => { ${code} })().then(() => '', (error) => String(error.code)).then((text) => send(${FRAME_TYPES.fault}, '\\x00' + text))`
  await writeFile(join(child, 'main.cjs'), script)
  // Root's runner is another user, whom an agent's umask would shut out.
  await chmod(join(child, 'main.cjs'), 0o644)
  const [program, seal] = [await realpath(process.execPath), join(dirname(warden), 'libaskee_seal.so')]
  const engine = await buildV8PolicyLines({
    program,
    child,
    seal,
    flags: ['--no-warnings', '--disable-sigusr1'],
  })
  const policy = buildBasePolicy({ tier: 'process', engine, overheadBytes: 0, priority: 'normal' })
  const init = { start, warden, policy, tier: 'process', startTimeout: undefined, acceptHello() {} } as const
  const { process: runner, ready } = startWarden(timers, init)
  try {
    await ready
    return await new Promise((resolve) => {
      runner.listen({
        onFrame: ({ payload }) => resolve(Buffer.from(payload.subarray(1)).toString() || null),
        onFault: (_code, message) => resolve(message),
      })
      runner.allow({ fault: 256 })
      runner.send('load', new Uint8Array(1))
    })
  } finally {
    await runner.kill()
  }
}
