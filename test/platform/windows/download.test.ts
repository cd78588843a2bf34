import { execFileSync } from 'node:child_process'
import { cpSync, linkSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { inspectInstaller } from '@askee/server/installers'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { nameWithInvitation } from '../../../apps/agent/src/features/invitation-page/installer-name.ts'
import { locateBundledCommand } from '../../../apps/desktop/src/agent/command.ts'
import { AppPageDriver } from '../../fixtures/desktop/page.ts'
import { AgentMeshFixture } from '../../fixtures/mesh.ts'
import { INSTALLER_PATH } from './prepare.ts'
import {
  bootWine,
  patchNodeForWine,
  runInWine,
  shutDownWine,
  startInWine,
  toWindowsPath,
  WINDOWS_HOME,
  WINE_DRIVE_DIRECTORY,
} from './wine.ts'

const SCREENSHOTS = fileURLToPath(new URL('../../../dist/screenshots/', import.meta.url))
const NAME_READER = fileURLToPath(new URL('../../../installers/windows/invitation.nsh', import.meta.url))
const DOWNLOADS = join(WINE_DRIVE_DIRECTORY, 'downloads')
const APP = join(WINDOWS_HOME, 'AppData/Local/Programs/Askee')
const DATA = join(WINDOWS_HOME, 'AppData/Local/askee/Data')
const PORT = 9222
/** An installer that only writes the link in its name to a file. */
const PROBE = `Target amd64-unicode
!include "${NAME_READER}"
VIProductVersion 1.0.0.0
OutFile probe.exe
RequestExecutionLevel user
SilentInstall silent
Section
  Call ReadInvitationLink
  FileOpen $0 "$EXEDIR\\link.txt" w
  FileWrite $0 $R1
SectionEnd`

describe('a downloaded Windows installer under Wine', () => {
  const mesh = new AgentMeshFixture()

  beforeAll(async () => {
    for (const folder of [APP, DATA, DOWNLOADS]) rmSync(folder, { recursive: true, force: true })
    mkdirSync(DOWNLOADS)
    writeFileSync(join(DOWNLOADS, 'probe.nsi'), PROBE)
    execFileSync('makensis', ['-V1', 'probe.nsi'], { cwd: DOWNLOADS })
    await bootWine()
  })
  afterAll(async () => {
    shutDownWine()
    await mesh.stop()
  })

  it.each([
    ['Askee-setup.join-1-abc234.exe', 'askee://join/1/abc234'],
    ['Askee-setup.join-2-abc234 (1).exe', 'askee://join/2/abc234'],
    ['Askee-setup.JOIN-1-ABC234(12).exe', 'askee://join/1/abc234'],
    ['Askee-setup.join-1-abc --data elsewhere.exe', 'askee://join/1/abc'],
    ['Askee-setup.join-1-abc&echo %PATH% $INSTDIR.exe', 'askee://join/1/abc'],
    ['Askee-setup.join-1- --quit.exe', ''],
    ['Askee-setup.join-3-abc234.exe', ''],
    ['Askee-setup.exe', ''],
  ])('DIS-6 takes only the letters of a code from the name %s', async (name, link) => {
    rmSync(join(DOWNLOADS, 'link.txt'), { force: true })
    cpSync(join(DOWNLOADS, 'probe.exe'), join(DOWNLOADS, name))
    await runInWine([toWindowsPath(join(DOWNLOADS, name))])
    expect(readFileSync(join(DOWNLOADS, 'link.txt'), 'utf8')).toBe(link)
  })

  it('DIS-6 is recognized as an unsigned installer for x64 that opens an invitation', async () => {
    expect(await inspectInstaller(INSTALLER_PATH)).toMatchObject({
      processor: 'x64',
      signature: 'none',
      opensInvitation: true,
    })
  })

  it('DIS-6 opens the terms of the invitation that it was downloaded for, and grants nothing', async () => {
    const requester = await mesh.start('requester')
    const { code } = await requester.client.createInvitation({
      name: 'Reef Atlas',
      purpose: 'Map reefs',
      kinds: ['scientific-compute'],
    })
    const name = String(nameWithInvitation('Askee-x64-setup.exe', code)).replace('.exe', ' (1).exe')
    linkSync(INSTALLER_PATH, join(DOWNLOADS, name))
    const installer = startInWine([toWindowsPath(join(DOWNLOADS, name))], {
      env: { WINEDEBUG: '-all,+process' },
    })
    const { status, stderr } = await installer.exited
    expect(status).toBe(0)
    const [, argument = ''] = /CreateProcessInternalW .*Askee\.exe\\" +([^"]*)"/.exec(stderr) ?? []
    expect(argument).toBe(code.toLowerCase())

    // That start lacks the options and the patch that Wine needs, so it is repeated with them.
    shutDownWine()
    await bootWine()
    patchNodeForWine(locateBundledCommand(join(APP, 'resources'), { platform: 'win32', arch: 'x64' })[0])
    const switches = ['--no-sandbox', '--disable-gpu', `--remote-debugging-port=${PORT}`]
    startInWine([toWindowsPath(join(APP, 'Askee.exe')), ...switches, argument], {
      env: { ASKEE_AGENT_OPTIONS: JSON.stringify(['--network', 'local', '--no-mdns', '--slots', '1']) },
    })
    await expect.poll(() => new AppPageDriver(PORT).text()).toMatch(/Reef Atlas.*Agree/s)
    const { consents } = JSON.parse(await runInWine(['cmd', '/c', 'askee status --json']))
    expect(consents.live).toEqual([])
    mkdirSync(SCREENSHOTS, { recursive: true })
    execFileSync('import', ['-window', 'root', join(SCREENSHOTS, 'windows-download.png')])
  })
})
