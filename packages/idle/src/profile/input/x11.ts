import type { Milliseconds, Timers, Timestamp } from '@askee/core'
import type { ScreenSaver, XClient, XDisplay } from 'x11'
import type { LastUserInputTime, UserInputAdapter } from './adapter.ts'

interface Screen {
  readonly client: XClient
  readonly saver: ScreenSaver
  readonly root: number
}

/** A server that does not answer within this time is considered hung. */
const TIMEOUT: Milliseconds = 3000

/** Reads the idle time from the X server, including input from remote desktops. Under Wayland it misses some input. */
export function createX11InputAdapter(display: string, timers: Timers): UserInputAdapter {
  let screen: Promise<Screen | 'absent' | null> | null = null
  let client: XClient | undefined

  /** Resolves to `absent` if there is no server or the server is XWayland, and to null if it has no idle timer. */
  const connect = async (): Promise<Screen | 'absent' | null> => {
    const { createClient } = await import('x11')
    return new Promise((resolve) => {
      client = createClient({ display }, (error: unknown, opened?: XDisplay) => {
        if (error || opened === undefined) resolve(isServerAbsent(error) ? 'absent' : null)
        else findIdleTimer(opened, resolve)
      })
      client.on('error', () => resolve(null))
      client.on('end', () => {
        screen = null
        resolve(null)
      })
    })
  }
  const ask = async (now: Timestamp): Promise<LastUserInputTime> => {
    screen ??= connect()
    const open = await screen
    if (open === null || open === 'absent') {
      screen = null
      return open
    }
    return new Promise((resolve) => {
      const gone = (): void => resolve(null)
      open.client.once('end', gone)
      open.saver.QueryInfo(open.root, (error, info) => {
        open.client.off('end', gone)
        resolve(error || !info ? null : now - info.idle)
      })
    })
  }
  return {
    name: 'x11',
    read: (now) =>
      new Promise((resolve) => {
        const cancel = timers.after(TIMEOUT, () => {
          client?.stream?.destroy()
          screen = null
          resolve(null)
        })
        const answer = (input: LastUserInputTime): void => {
          cancel()
          resolve(input)
        }
        ask(now).then(answer, () => answer(null))
      }),
    close() {
      void screen?.then((open) => {
        if (open !== null && open !== 'absent') open.client.terminate()
      })
      screen = null
    },
  }
}

function findIdleTimer({ client, screen }: XDisplay, done: (found: Screen | 'absent' | null) => void): void {
  const root = screen[0]?.root ?? 0
  client.QueryExtension('XWAYLAND', (_, wayland) => {
    if (wayland?.present) {
      client.terminate()
      return done('absent')
    }
    client.require('screen-saver', (missing, saver) => {
      if (!missing && saver !== undefined) return done({ client, saver, root })
      client.terminate()
      done(null)
    })
  })
}

function isServerAbsent(error: unknown): boolean {
  return error instanceof Error && 'code' in error && ['ENOENT', 'ECONNREFUSED'].includes(String(error.code))
}
