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
  let screen: ReturnType<typeof connect> | null = null
  let client: XClient | undefined

  const ask = async (now: Timestamp): Promise<LastUserInputTime> => {
    screen ??= connect(
      display,
      (made) => {
        client = made
      },
      () => {
        screen = null
      },
    )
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

/**
 * Connects to an X server. Returns `absent` if there is no server or the server is XWayland. Returns null if the server has no
 * idle timer.
 */
async function connect(
  display: string,
  onMade: (client: XClient) => void,
  onEnd: () => void,
): Promise<Screen | 'absent' | null> {
  const { createClient } = await import('x11')
  return new Promise((resolve) => {
    const client = createClient({ display }, (error: unknown, opened?: XDisplay) => {
      if (error || opened === undefined) return resolve(isServerAbsent(error) ? 'absent' : null)
      const { client } = opened
      const root = opened.screen[0]?.root ?? 0
      client.QueryExtension('XWAYLAND', (_, wayland) => {
        if (wayland?.present) {
          client.terminate()
          return resolve('absent')
        }
        client.require('screen-saver', (missing, saver) => {
          if (!missing && saver !== undefined) return resolve({ client, saver, root })
          client.terminate()
          resolve(null)
        })
      })
    })
    onMade(client)
    client.on('error', () => resolve(null))
    client.on('end', () => {
      onEnd()
      resolve(null)
    })
  })
}

function isServerAbsent(error: unknown): boolean {
  return error instanceof Error && 'code' in error && ['ENOENT', 'ECONNREFUSED'].includes(String(error.code))
}
