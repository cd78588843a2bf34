/** The phases of a task in which an agent or warden is killed. */
import { FRAME_TYPES } from '../../../../packages/sandbox/src/frames.ts'
import { encodeWardenFrame, WARDEN_FRAME_TYPES, type WardenTestDriver } from '../../../escape/warden.ts'

export const TASK_PHASES = ['start', 'compile', 'run', 'freeze', 'checkpoint'] as const
export type KillPhase = (typeof TASK_PHASES)[number]

const SUSPEND = Buffer.from([0x41, 0x4b, 1, FRAME_TYPES.suspend, 0, 0, 0, 0])
const BUSY_MS = 5

/** Sends a task to the warden and resolves when the task has reached `phase`. */
export async function enterPhase(
  warden: WardenTestDriver,
  phase: KillPhase,
  stream: Uint8Array,
): Promise<void> {
  warden.sendTask(stream)
  if (phase === 'start') return
  while ((await warden.cpuTimeMs()) < BUSY_MS) await new Promise((resolve) => setTimeout(resolve, 2))
  if (phase === 'checkpoint') warden.sendTask(SUSPEND)
  if (phase === 'freeze') void freezeRepeatedly(warden)
}

async function freezeRepeatedly(warden: WardenTestDriver): Promise<void> {
  while (
    (await warden.until(WARDEN_FRAME_TYPES.frozen, WARDEN_FRAME_TYPES.thawed, WARDEN_FRAME_TYPES.report)) !==
    null
  ) {
    warden.child.stdin?.write(
      Buffer.concat([
        encodeWardenFrame(WARDEN_FRAME_TYPES.freeze),
        encodeWardenFrame(WARDEN_FRAME_TYPES.thaw),
      ]),
    )
  }
}
