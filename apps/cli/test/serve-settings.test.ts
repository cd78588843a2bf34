import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { createServeCommand } from '../src/commands/serve/index.ts'
import { loadSettings, saveSettings } from '../src/commands/serve/settings.ts'

const data = mkdtempSync(join(tmpdir(), 'askee-settings-'))
afterAll(() => rmSync(data, { recursive: true }))

/** Loads and stores the settings without starting a server. */
async function configure(line: string): Promise<Record<string, unknown>> {
  const command = createServeCommand().action(() => {})
  command.parse(['--data', data, ...line.split(' ')], { from: 'user' })
  loadSettings(command)
  await saveSettings(command)
  return command.opts()
}

it('OPS-3 askee serve without --domain changes only the settings that it names', async () => {
  await configure(
    '--domain a.example --no-mdns --slots 2 --tls-key k.pem --installer a.deb --installer https://a.example/a.exe --release r --lifeline',
  )
  await configure('--slots 3')
  const options = await configure('--json')
  expect(options).toMatchObject({
    domain: 'a.example',
    mdns: false,
    slots: 3,
    tlsKey: resolve('k.pem'),
    installer: ['https://a.example/a.exe'],
  })
  expect([options.lifeline, options.release]).toEqual([undefined, undefined])
})

it('OPS-3 askee serve --domain replaces the settings, even damaged ones', async () => {
  await configure('--domain a.example --no-mdns')
  expect(await configure('--domain a.example')).toMatchObject({ mdns: true })
  writeFileSync(join(data, 'server/settings.json'), '{')
  await expect(configure('--json')).rejects.toThrow('is damaged')
  await configure('--domain b.example')
  expect(await configure('--json')).toMatchObject({ domain: 'b.example' })
})
