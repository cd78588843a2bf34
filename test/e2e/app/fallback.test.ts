import { execFile } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { AgentMeshFixture } from '../../fixtures/mesh.ts'

const [ELECTRON, OPENER] =
  process.platform === 'darwin' ? ['Electron.app/Contents/MacOS/Electron', 'open'] : ['electron', 'xdg-open']

// Shell scripts stand in for Electron and for the browser.
describe.skipIf(process.platform === 'win32')('npm run app', () => {
  const mesh = new AgentMeshFixture()
  const data = join(mesh.directory, 'app')
  beforeAll(() => mesh.start('app', [], ['--control', join(data, 'control.sock')]))
  afterAll(() => mesh.stop())

  async function runApp(electron: string): Promise<{ stderr: string; opened: () => string }> {
    const folder = mkdtempSync(join(mesh.directory, 'bin-'))
    mkdirSync(dirname(join(folder, ELECTRON)), { recursive: true })
    writeFileSync(join(folder, ELECTRON), electron, { mode: 0o755 })
    writeFileSync(join(folder, OPENER), '#!/bin/sh\necho "$1" > "$0.url"', { mode: 0o755 })
    const env = { ...process.env, ASKEE_ELECTRON: folder, PATH: `${folder}${delimiter}${process.env.PATH}` }
    const { stderr } = await promisify(execFile)(
      process.execPath,
      ['apps/desktop/scripts/app.ts', '--data', data],
      { env },
    )
    return { stderr, opened: () => readFileSync(join(folder, `${OPENER}.url`), 'utf8') }
  }

  it.each([
    ['aborts', '#!/bin/sh\nulimit -c 0; kill -TRAP $$'],
    ['lacks a library', '#!/bin/sh\nexit 127'],
    ['cannot be executed', '#!/missing'],
  ])('OPS-6 opens the browser and prints the remedy if Electron %s', async (_case, electron) => {
    const { stderr, opened } = await runApp(electron)
    expect(stderr).toMatch(/Electron could not start.*To get the tray/s)
    await expect.poll(opened).toMatch(/^http:\/\/127\.0\.0\.1:/)
  })

  it('OPS-6 opens no browser when the user quits the app', async () => {
    expect((await runApp('#!/bin/sh\n')).stderr).not.toContain('browser')
  })
})
