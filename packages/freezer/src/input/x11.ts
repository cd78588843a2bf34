import { systemClock } from '@askee/core/system'
import { createClient, type Display, type XInput } from 'x11'
import type { OpenedInput, OpenInput } from './source.ts'

const SOURCE = 'x11'
/** `host:0`: of another machine, where somebody else may sit. */
const REMOTE = /^(?!unix:)[^:/]+:/
/** All that a person can do. They come whatever window has the keyboard, and whoever grabs it. */
const EVENTS = ['RawKeyPress', 'RawButtonPress', 'RawMotion', 'RawTouchBegin'] as const

/** Raw events of the X input extension. Under Wayland it would see what X programs get, and no more. */
export const openX11: OpenInput = async (hear, lost) => {
  const { DISPLAY: name = '', WAYLAND_DISPLAY: wayland } = process.env
  if (name === '' || REMOTE.test(name)) return sight('absent', 'no local display')
  if (wayland) return sight('unknown', 'the desktop is Wayland')
  try {
    const display = await connect(name)
    const input = await inputOf(display)
    const { client } = display
    const root = display.screen[0]?.root ?? 0
    const select = (mask: readonly string[]): void =>
      input.XISelectEvents(root, { deviceId: input.AllMasterDevices, mask })
    let listens = false
    client.on('event', ({ name }: { readonly name: string }) => {
      // Some come unasked, as when a program changes the keys' meaning.
      if (!listens || !name.startsWith('XIRaw')) return
      listens = false
      hear(systemClock.now())
      select([])
    })
    client.once('end', lost)
    client.on('error', () => client.terminate())
    const listen = (): void => {
      if (listens) return
      listens = true
      select(EVENTS)
    }
    return { ...sight('watched', name), source: { listen } }
  } catch (error) {
    return sight('unknown', String(error))
  }
}

function sight(state: OpenedInput['sight']['state'], detail: string): OpenedInput {
  return { sight: { source: SOURCE, state, detail } }
}

function connect(display: string): Promise<Display> {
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
