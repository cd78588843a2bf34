import type { ControlClient } from '@askee/client'
import { getMessages } from '@askee/dashboard/i18n'
import type { BrowserWindowConstructorOptions } from 'electron'
import { expect, it, vi } from 'vitest'
import { buildEditMenu } from '../src/edit-menu.ts'
import type { ElectronApi } from '../src/electron.ts'
import { createAgentWindow } from '../src/window.ts'

const init = { messages: () => getMessages('en'), frame: () => ({}), preload: 'preload.js' }
const failure = (code: string, url: string) => Object.assign(new Error(`${code} loading '${url}'`), { code })

it('DSK-1 reuses the open window for an invitation link, and reports crashes and load errors without the login code', async () => {
  let shown = ''
  const focus = vi.fn()
  const destroy = vi.fn()
  class BrowserWindow {
    constructor({ webPreferences }: BrowserWindowConstructorOptions) {
      // Other partitions live in memory, and would lose the language and theme at each start.
      expect(webPreferences?.partition).toMatch(/^persist:/)
    }
    readonly webContents = {
      on: vi.fn(),
      session: { setPermissionRequestHandler: vi.fn() },
      getURL: () => shown,
      isCrashed: () => shown.includes('crashing'),
    }
    readonly on = vi.fn()
    readonly show = vi.fn()
    readonly focus = focus
    readonly destroy = destroy
    readonly isDestroyed = () => false
    readonly isMinimized = () => false
    /** Like Electron, navigates and still rejects with `ERR_FAILED` if the window already shows the page. */
    async loadURL(url: string) {
      const wasThere = shown !== ''
      if (url.includes('broken')) throw failure('ERR_CONNECTION_REFUSED', url)
      if (url.includes('replaced')) throw Object.assign(failure('', url), { errno: -3 })
      shown = url
      if (wasThere) throw failure('ERR_FAILED', url)
    }
  }
  const openWindow = async () => ({ url: 'http://127.0.0.1:4711/#login=secret' })
  const make = () =>
    createAgentWindow({ BrowserWindow } as unknown as ElectronApi, { openWindow } as ControlClient, init)
  const window = make()
  await window.open('now')
  await window.open('join/askee')
  expect([shown, focus.mock.calls.length]).toEqual(['http://127.0.0.1:4711/#login=secret&to=join/askee', 2])
  await expect(window.open('replaced')).resolves.toBeUndefined()
  await expect(window.open('crashing')).rejects.toThrow(/crashed.*askee ui/)
  expect(destroy).toHaveBeenCalledOnce()
  shown = ''
  const refused = await make().open('broken').catch(String)
  expect(refused).toMatch(/cannot open the page.*ERR_CONNECTION_REFUSED/)
  expect(refused).not.toContain('secret')
})

it('DSK-1 reloads the current screen when the agent moves to another port', async () => {
  const loaded: string[] = []
  class BrowserWindow {
    readonly webContents = {
      on: vi.fn(),
      session: { setPermissionRequestHandler: vi.fn() },
      getURL: () => 'http://127.0.0.1:4711/#rules',
    }
    readonly on = vi.fn()
    readonly show = vi.fn()
    readonly focus = vi.fn()
    readonly isMinimized = () => false
    async loadURL(url: string) {
      loaded.push(url)
    }
  }
  let port = 4711
  const openWindow = async () => ({ url: `http://127.0.0.1:${port}/#login=code` })
  const window = createAgentWindow(
    { BrowserWindow } as unknown as ElectronApi,
    { openWindow } as ControlClient,
    init,
  )
  await window.open('now')
  await window.follow()
  expect(loaded).toEqual(['http://127.0.0.1:4711/#login=code&to=now'])
  port = 4712
  await window.follow()
  expect(loaded[1]).toBe('http://127.0.0.1:4712/#login=code&to=rules')
})

it('DSK-1 DIS-4 offers paste and copy in the context menu', () => {
  const offers = (isEditable: boolean, selectionText: string) =>
    buildEditMenu(getMessages('de'), { isEditable, selectionText }).map(({ label, role }) => [label, role])
  expect(offers(true, '')).toContainEqual(['Einfügen', 'paste'])
  expect(offers(false, '12D3KooW')).toEqual([['Kopieren', 'copy']])
  expect(offers(false, ' ')).toEqual([])
})
