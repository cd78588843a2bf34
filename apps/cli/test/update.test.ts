import { spawnSync } from 'node:child_process'
import { chownSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { DEFAULT_AGENT_INIT, startAgent } from '@askee/agent'
import { createControlClient } from '@askee/client'
import { systemClock } from '@askee/core'
import { proposeRelease, proposeRoot, signAndPublish } from '@askee/updates/maintain'
import { create } from 'tar'
import { afterAll, describe, expect, it } from 'vitest'
import {
  detectInstallation,
  manualInstallCommand,
  releaseFileName,
} from '../../../packages/updates/src/install/installation.ts'
import { resolveVersionFolders, stageNextVersion } from '../../../packages/updates/src/install/next.ts'
import { generateRoleKeys, toRolePublicKeys } from '../../../packages/updates/test/published.ts'
import { canInstallUpdate, restartOutdatedAgent } from '../src/update/install.ts'

const MAIN = fileURLToPath(new URL('../bin/askee.js', import.meta.url))
const SUDO = process.platform === 'win32' ? '' : 'sudo '
const home = mkdtempSync(join(tmpdir(), 'askee-update-'))
afterAll(() => rmSync(home, { recursive: true, force: true }))

const update = (...args: string[]) => {
  const command = [MAIN, 'update', '--data', join(home, 'data'), '--json', ...args]
  return JSON.parse(spawnSync(process.execPath, command, { encoding: 'utf8' }).stdout)
}

describe('askee update', () => {
  it('UPD-1 reports the newest version with its notes and upgrade steps, both on the command line and to the dashboard', async () => {
    const folder = join(home, 'repository')
    const keys = generateRoleKeys()
    const workshop = { folder, keys, now: systemClock.now() }
    proposeRoot(workshop, toRolePublicKeys(keys), folder)
    expect(signAndPublish(workshop)).toEqual([])
    const file = join(home, 'askee-99.0.0.tgz')
    writeFileSync(file, 'a package')
    proposeRelease(workshop, [file], 'It is faster', [
      { version: '99.0.0', text: '- Stop\u001b[2J it.' },
      { version: '98.0.0', text: '- Save it.' },
      { version: '0.1.0', text: '- Already done.' },
    ])
    const steps =
      'Before you upgrade to 98.0.0:\n- Save it.\n\nBefore you upgrade to 99.0.0:\n- Stop\u001b[2J it.'
    expect(signAndPublish(workshop)).toEqual([])

    expect(update()).toMatchObject({ error: { code: 'update/no-root' } })
    const root = ['--root', join(folder, 'metadata/1.root.json')]
    expect(update('--check', ...root)).toMatchObject({
      newest: '99.0.0',
      isNewer: true,
      notes: 'It is faster',
      steps,
    })
    const shown = spawnSync(process.execPath, [MAIN, 'update', '--data', join(home, 'data')], {
      encoding: 'utf8',
    })
    expect(shown.stdout).toMatch(/It is faster.*98.0.0:\n {2}- Save it.*- Stop\\u\{1b\}\[2J it.*Install it/s)
    expect(update('--from', home, ...root)).toMatchObject({ error: { code: 'update/unreachable' } })
    // The root is remembered, and a file that verifies nothing does not replace it.
    expect(update('--check', '--root', file)).toHaveProperty('error')
    expect(update('--check')).toMatchObject({ newest: '99.0.0' })

    const passphraseFile = join(home, 'passphrase')
    writeFileSync(passphraseFile, 'secret', { mode: 0o600 })
    const agent = await startAgent({
      ...DEFAULT_AGENT_INIT,
      dataDirectory: join(home, 'agent'),
      listen: ['/ip4/127.0.0.1/tcp/0'],
      network: 'local',
      executor: 'portable',
      localDiscovery: 'off',
      logLevel: 'silent',
      deviceKey: { provider: 'passphrase', passphraseFile },
      updater: [process.execPath, MAIN, 'update', ...root],
    })
    try {
      const client = createControlClient(agent.socket)
      expect(await client.lookForUpdates('daily')).toMatchObject({ look: 'daily', newest: null })
      const newest = { version: '99.0.0', notes: `It is faster\n\n${steps}`, installs: false }
      await expect.poll(async () => (await client.updates()).newest, { timeout: 60_000 }).toEqual(newest)
      expect(await client.lookForUpdates('never')).toMatchObject({ look: 'never', newest: null })

      // The agent already runs the installed version, so a restart would change nothing.
      const one = { client, data: join(home, 'agent') }
      await expect(restartOutdatedAgent(detectInstallation(MAIN), one, '99.0.0')).rejects.toMatchObject({
        code: 'update/older-agent',
      })
      expect(await restartOutdatedAgent(detectInstallation(MAIN), one, '0.0.1')).toBe(false)
      // The agent also refuses to restart if it could not unlock its data afterwards.
      rmSync(passphraseFile)
      await expect(client.restart()).rejects.toMatchObject({ code: 'agent/secret-file' })
      expect(JSON.stringify(await client.state())).not.toContain('stop/restart')
    } finally {
      await agent.stop()
    }
  })

  it.runIf(process.getuid?.() === 0)(
    'UPD-1 OPS-1 as root, does not write into the data directory of a service user (needs root)',
    () => {
      const [data, own] = [join(home, 'service'), join(home, 'of-root')]
      mkdirSync(data)
      const installation = detectInstallation(MAIN)
      const npm = { ...installation, kind: 'npm' as const }
      expect(canInstallUpdate(npm, data)).toBe(true)
      chownSync(data, 12_345, 12_345)
      expect(canInstallUpdate(npm, data)).toBe(false)

      const folder = join(home, 'repository')
      const root = join(folder, 'metadata/1.root.json')
      const command = [MAIN, 'update', '--data', data, '--json', '--root', root, '--from', folder]
      const env = { ...process.env, XDG_DATA_HOME: own }
      const { stdout } = spawnSync(process.execPath, command, { encoding: 'utf8', env })
      expect(JSON.parse(stdout)).toMatchObject({ newest: '99.0.0', installs: false })
      expect(readdirSync(data)).toEqual([])
      expect(readdirSync(join(own, 'askee/updates'))).toContain('trusted.json')
    },
  )

  it('UPD-1 removes the staged files when the new version cannot be prepared', async () => {
    const places = resolveVersionFolders(join(home, 'prefix/askee/lib/apps/cli'))
    mkdirSync(places.installed, { recursive: true })
    mkdirSync(join(home, 'package'))
    writeFileSync(join(home, 'package/package.json'), '{}')
    const file = join(home, 'empty.tgz')
    await create({ file, cwd: home, gzip: true }, ['package'])
    await expect(stageNextVersion(places, file, '1.2.3')).rejects.toMatchObject({
      code: 'update/not-fetched',
    })
    expect(readdirSync(join(home, 'prefix'))).toEqual(['askee'])
  })

  it.each([
    ['lib/node_modules/askee/lib/apps/cli', 'askee-1.2.3.tgz', `${SUDO}npm install -g FILE`],
    [
      'resources/askee/node_modules/askee/lib/apps/cli',
      undefined,
      'install the new app as you installed this one',
    ],
    [
      'Askee.app/Contents/Resources/askee/node_modules/askee/lib/apps/cli',
      undefined,
      'install the new app as you installed this one',
    ],
    ['checkout/apps/cli', undefined, 'git pull && npm ci'],
  ])(
    'UPD-1 chooses the release file and install command for an installation at %s',
    (path, file, command) => {
      mkdirSync(join(home, path, 'bin'), { recursive: true })
      writeFileSync(join(home, path, 'bin/askee.js'), '')
      const installation = detectInstallation(join(home, path, 'bin/askee.js'))
      expect(releaseFileName(installation, '1.2.3')).toBe(file)
      expect(manualInstallCommand(installation, 'FILE')).toBe(command)
    },
  )
})
