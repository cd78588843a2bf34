import { type FileHandle, open, readFile } from 'node:fs/promises'
import type { InputSourceStatus } from '../messages.ts'
import type { InputSourceOpener } from './source.ts'

const SOURCE = 'input devices'
const LIST = '/proc/bus/input/devices'
/** Kernel handlers of keyboards, mice, touchpads and joysticks. Devices without one, such as sensors, are not user input. */
const USER_INPUT_HANDLERS = /\b(?:kbd|mouse\d+|js\d+)\b/
/** Size of `struct input_event` on 64-bit systems: wall-clock seconds and microseconds, then the event. */
const EVENT_BYTES = 24
const READ_BYTES = 64 * EVENT_BYTES

/**
 * Watches the kernel's input devices, if this user may read them: as root, in the `input` group, or through a login
 * seat. Each pending read blocks a thread.
 */
export const openDeviceInputSource: InputSourceOpener = async (onInput, onLost) => {
  const paths = parseInputDevices(await readFile(LIST, 'latin1').catch(() => ''))
  const status = (state: InputSourceStatus['state'], detail: string) => ({ source: SOURCE, state, detail })
  if (paths.length === 0) return { status: status('absent', 'no keyboard and no mouse') }
  const opened = await Promise.all(paths.map((path) => open(path, 'r').catch(() => null)))
  const files = opened.filter((file) => file !== null)
  if (files.length < paths.length) {
    for (const file of files) void file.close()
    return { status: status('unknown', 'this user may not read them') }
  }
  const reading = new Set<FileHandle>()
  const read = (file: FileHandle): void => {
    reading.add(file)
    file.read(Buffer.allocUnsafe(READ_BYTES), 0, READ_BYTES).then(({ buffer, bytesRead }) => {
      reading.delete(file)
      // Use the newest event, because the kernel buffers events between reads.
      if (bytesRead >= EVENT_BYTES) onInput(readInputEventTime(buffer.subarray(bytesRead - EVENT_BYTES)))
      else onLost()
    }, onLost)
  }
  const listen = (): void => {
    for (const file of files) if (!reading.has(file)) read(file)
  }
  return { status: status('watched', `${files.length}`), source: { listen } }
}

/** Parses /proc/bus/input/devices and returns the paths of keyboards, pointing devices and joysticks. */
export function parseInputDevices(list: string): string[] {
  return list.split('\n\n').flatMap((device) => {
    const handlers = /^H: Handlers=(.*)$/m.exec(device)?.[1] ?? ''
    const name = /\bevent\d+\b/.exec(handlers)?.[0]
    return name !== undefined && USER_INPUT_HANDLERS.test(handlers) ? [`/dev/input/${name}`] : []
  })
}

/** Returns the timestamp of an input event, in milliseconds. */
export function readInputEventTime(event: Buffer): number {
  return Number(event.readBigInt64LE(0)) * 1000 + Math.floor(Number(event.readBigInt64LE(8)) / 1000)
}
