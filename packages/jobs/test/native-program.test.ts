import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { findNativeProgram } from '../src/program/native-program.ts'

// Node's `stat` fails like this on an app execution alias.
vi.mock('node:fs', async (original) => {
  const fs = await original<typeof import('node:fs')>()
  const statSync = (path: string) => {
    if (path.includes('WindowsApps')) throw Object.assign(new Error('denied'), { code: 'EACCES' })
    return fs.statSync(path)
  }
  return { ...fs, statSync }
})

const STORE_PLACEHOLDER = 'exit 49'

/** Imitates Windows with these shell scripts as the programs on the PATH. Returns their folder. */
function imitateWindows(programs: Readonly<Record<string, string>>): string {
  const folder = mkdtempSync(join(tmpdir(), 'askee-native-'))
  const paths = Object.entries(programs).map(([name, script]) => {
    const path = join(folder, name)
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, `#!/bin/sh\n${script}\n`, { mode: 0o755 })
    return dirname(path)
  })
  vi.stubEnv('PATH', paths.join(delimiter))
  const platform = vi.spyOn(process, 'platform', 'get').mockReturnValue('win32')
  onTestFinished(() => {
    platform.mockRestore()
    vi.unstubAllEnvs()
    rmSync(folder, { recursive: true })
  })
  return folder
}

describe.skipIf(process.platform === 'win32')('on an imitated Windows', () => {
  it('CMP-9 finds a Python that is an app execution alias, and does not let it download a runtime', () => {
    const script = '[ "$PYTHON_MANAGER_AUTOMATIC_INSTALL" = false ] && printf %s "$0"'
    const alias = join(imitateWindows({ 'WindowsApps/python.exe': script }), 'WindowsApps/python.exe')
    expect([findNativeProgram(undefined), findNativeProgram('python')]).toEqual([alias, alias])
  })

  it('CMP-9 passes over the Store’s placeholder, and asks the launcher for its interpreter', () => {
    const folder = imitateWindows({
      'WindowsApps/python3.exe': STORE_PLACEHOLDER,
      'Launcher/py.exe': 'printf %s "$0-interpreter"',
      'Launcher/py.exe-interpreter': '',
    })
    expect(findNativeProgram(undefined)).toBe(join(folder, 'Launcher/py.exe-interpreter'))
  })

  it('CMP-9 finds no Python if there is only the placeholder', () => {
    imitateWindows({ 'WindowsApps/python.exe': STORE_PLACEHOLDER })
    expect(findNativeProgram(undefined)).toBeUndefined()
  })
})
