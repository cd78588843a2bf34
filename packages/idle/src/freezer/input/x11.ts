import type { Timestamp } from '@askee/core'
import { systemClock } from '@askee/core/system'
import { createClient, type Display, type XInput } from 'x11'
import type { InputSourceOpenResult } from './source.ts'

const SOURCE = 'x11'
/** Raw input events, which are delivered regardless of focus and grabs. */
const EVENTS = ['RawKeyPress', 'RawButtonPress', 'RawMotion', 'RawTouchBegin'] as const

/** Opens an input source that receives raw events from the X input extension. See `InputSourceOpener` for the callbacks. */
export async function openX11InputSource(
  name: string,
  onInput: (at: Timestamp) => void,
  onLost: () => void,
): Promise<InputSourceOpenResult> {
  try {
    const display = await connect(name)
    const input = await inputOf(display)
    const { client } = display
    const root = display.screen[0]?.root ?? 0
    const select = (mask: readonly string[]) =>
      input.XISelectEvents(root, { deviceId: input.AllMasterDevices, mask })
    let listens = false
    client.on('event', ({ name }: { readonly name: string }) => {
      // Some events arrive without being selected, such as keyboard mapping changes.
      if (!listens || !name.startsWith('XIRaw')) return
      listens = false
      onInput(systemClock.now())
      select([])
    })
    client.once('end', onLost)
    client.on('error', () => client.terminate())
    const listen = (): void => {
      if (listens) return
      listens = true
      select(EVENTS)
    }
    return { status: { source: SOURCE, state: 'watched', detail: name }, source: { listen } }
  } catch (error) {
    return { status: { source: SOURCE, state: 'unknown', detail: String(error) } }
  }
}

/** Connects to an X server. Later errors of the connection are ignored unless the caller listens for them. */
export function connect(display: string): Promise<Display> {
  return new Promise((resolve, reject) => {
    const client = createClient({ display, shm: false, disableBigRequests: true }, (error, opened) =>
      error === undefined ? resolve(opened) : reject(error),
    )
    client.on('error', reject)
  })
}

function inputOf({ client }: Display): Promise<XInput> {
  return new Promise((resolve, reject) =>
    client.require('xinput', (error, input) => {
      if (error !== null) reject(error)
      else if (input.xi2 === null) reject(new Error('the server has no version 2 of the input extension'))
      else resolve(input)
    }),
  )
}
