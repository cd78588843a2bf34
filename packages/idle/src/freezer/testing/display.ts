import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import type { XTest } from 'x11'
import { connect } from '../input/x11.ts'

export interface TestDisplay {
  /** The value for the DISPLAY variable. */
  readonly name: string
  /** Moves the mouse by one pixel and resolves once the request is flushed. */
  touch(): Promise<void>
  close(): void
}

const RELATIVE = 1

export function isXvfbInstalled(): boolean {
  return spawnSync('Xvfb', ['-version'], { stdio: 'ignore' }).error === undefined
}

/** Starts a private headless X server (Xvfb). */
export async function openTestDisplay(): Promise<TestDisplay> {
  const args = ['-displayfd', '3', '-screen', '0', '640x480x24', '-nolisten', 'tcp', '-noreset']
  const server = spawn('Xvfb', args, { stdio: ['ignore', 'ignore', 'ignore', 'pipe'] })
  const name = `:${await firstLine(server)}`
  const display = await connect(name)
  const test = await new Promise<XTest>((resolve, reject) =>
    display.client.require('xtest', (error, extension) =>
      error === null ? resolve(extension) : reject(error),
    ),
  )
  let x = RELATIVE
  return {
    name,
    async touch() {
      // Alternate the direction, because the pointer cannot move past an edge.
      x = -x
      test.FakeInput(test.MotionNotify, RELATIVE, 0, 0, x, 0)
      await display.client.flush()
    },
    close() {
      display.client.terminate()
      server.kill()
    },
  }
}

/** Reads the display number. The pipe stays open, because Xvfb exits if it cannot finish writing. */
async function firstLine(server: ChildProcess): Promise<string> {
  const lines = createInterface({ input: server.stdio[3] as Readable })
  return new Promise((resolve, reject) => {
    lines.once('line', resolve)
    lines.once('close', () => reject(new Error('Xvfb ended before it had a display')))
  })
}
