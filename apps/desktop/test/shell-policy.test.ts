import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { App } from 'electron'
import { describe, expect, it, vi } from 'vitest'
import { locateAskeeCommand } from '../src/agent/command.ts'
import { findLinkArgument } from '../src/deep-link.ts'
import { createLoginItem, formatDesktopEntry } from '../src/login-item.ts'
import { isPermissionAllowed, mayNavigate } from '../src/window-policy.ts'

const PAGE = 'http://127.0.0.1:4711/#login=x'

describe('the desktop app', () => {
  it('DSK-1 finds an invitation link among its arguments and ignores other links', () => {
    expect(findLinkArgument(['--flag', 'askee://join/abc.def-_', 'x'])).toBe('askee://join/abc.def-_')
    for (const link of ['askee://join/a)', '> <askee://join/a\n> b>'])
      expect(findLinkArgument([link])).toBe(link)
    for (const other of [
      'askee://quit',
      'https://join/abc',
      '--flag=askee://join/a',
      `askee://join/${'a'.repeat(20_000)}`,
    ]) {
      expect(findLinkArgument([other])).toBeNull()
    }
  })

  it("DSK-1 restricts navigation, camera and clipboard to the agent's page", () => {
    expect(mayNavigate('http://127.0.0.1:4711/#join', PAGE)).toBe(true)
    for (const url of [
      'http://127.0.0.1:4712/',
      'https://127.0.0.1:4711/',
      'http://localhost:4711/',
      'file:///etc/passwd',
      'nothing',
    ]) {
      expect(mayNavigate(url, PAGE)).toBe(false)
    }
    for (const permission of ['media', 'clipboard-sanitized-write']) {
      expect(isPermissionAllowed(permission, PAGE, PAGE)).toBe(true)
      expect(isPermissionAllowed(permission, 'https://example.org/', PAGE)).toBe(false)
    }
    for (const permission of ['geolocation', 'clipboard-read', 'audio']) {
      expect(isPermissionAllowed(permission, PAGE, PAGE)).toBe(false)
    }
  })

  it('DSK-1 quotes any program path correctly in its autostart entry', () => {
    expect(formatDesktopEntry(['/opt/my "apps"/100% $HOME', '--hidden'])).toContain(
      String.raw`Exec="/opt/my \\"apps\\"/100%% \\$HOME" "--hidden"`,
    )
  })

  it('DSK-1 starts at login without a window on Windows', () => {
    const app = { setLoginItemSettings: vi.fn(), getLoginItemSettings: vi.fn(() => ({ openAtLogin: true })) }
    const item = createLoginItem(app as unknown as App, ['Askee.exe'], 'win32')
    item.set(true)
    expect(app.setLoginItemSettings).toHaveBeenCalledWith({ openAtLogin: true, args: ['--hidden'] })
    expect(item.isSet()).toBe(true)
    expect(app.getLoginItemSettings).toHaveBeenCalledWith({ args: ['--hidden'] })
  })

  it.skipIf(process.platform === 'win32')(
    'DSK-1 starts at login through a launch agent on macOS',
    ({ onTestFinished }) => {
      const home = mkdtempSync(join(tmpdir(), 'askee-login-'))
      vi.stubEnv('HOME', home)
      onTestFinished(() => {
        vi.unstubAllEnvs()
        rmSync(home, { recursive: true })
      })
      const app = { setLoginItemSettings: vi.fn(), getLoginItemSettings: () => ({ openAtLogin: false }) }
      const item = createLoginItem(app as unknown as App, ['/R&D/Askee'], 'darwin')
      item.set(true)
      expect(readFileSync(join(home, 'Library/LaunchAgents/askee.login.plist'), 'utf8')).toContain(
        '<string>/R&#38;D/Askee</string><string>--hidden</string>',
      )
      expect(item.isSet()).toBe(true)
      item.set(false)
      expect(item.isSet()).toBe(false)
    },
  )

  it.runIf(process.platform === 'linux')('DSK-1 starts at login without a window on Linux', () => {
    const folder = mkdtempSync(join(tmpdir(), 'askee-login-'))
    vi.stubEnv('XDG_CONFIG_HOME', folder)
    try {
      const item = createLoginItem({} as App, ['/usr/bin/askee-desktop'])
      item.set(true)
      const entry = readFileSync(join(folder, 'autostart/askee.desktop'), 'utf8')
      expect(entry).toContain('Exec="/usr/bin/askee-desktop" "--hidden"\n')
      const other = createLoginItem({} as App, ['/usr/bin/askee-desktop'], 'linux', undefined, '/a b')
      expect([item.isSet(), other.isSet()]).toEqual([true, false])
      other.set(true)
      expect(readFileSync(join(folder, 'autostart/askee.desktop'), 'utf8')).toContain('"--data" "/a b"')
      expect([item.isSet(), other.isSet()]).toEqual([false, true])
      item.set(false)
      expect(item.isSet()).toBe(false)
    } finally {
      vi.unstubAllEnvs()
      rmSync(folder, { recursive: true })
    }
  })

  it('DSK-1 looks for the askee command in ASKEE_COMMAND, then in its bundle, then on the PATH', () => {
    const resources = mkdtempSync(join(tmpdir(), 'askee-resources-'))
    try {
      expect(locateAskeeCommand(resources, '["node","x.js"]')).toEqual(['node', 'x.js'])
      expect(locateAskeeCommand(resources, undefined)).toEqual(['askee'])
      const bin = join(resources, 'askee/node_modules/askee/lib/apps/cli/bin')
      mkdirSync(bin, { recursive: true })
      writeFileSync(join(bin, 'askee.js'), '')
      expect(locateAskeeCommand(resources, undefined)).toEqual([
        expect.stringContaining(resources),
        join(bin, 'askee.js'),
      ])
    } finally {
      rmSync(resources, { recursive: true })
    }
  })
})
