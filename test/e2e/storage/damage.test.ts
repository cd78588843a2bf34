import { copyFileSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { classifyFile, eraseData } from '@askee/data-directory'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { runAskeeInReusedProcess } from '../../fixtures/askee.ts'
import { isChromiumInstalled, openChromium } from '../../fixtures/browser/chromium.ts'
import { openDashboardPage } from '../../fixtures/browser/window.ts'
import { DAMAGES, DamageFixture, listFiles, type Role } from './damage.ts'

const fixture = new DamageFixture()
beforeAll(() => fixture.prepare(), 300_000)
afterAll(() => fixture.mesh.stop())

const RULES = 'remembered/rules.sealed'
const fileOf = (file: string): string => join(fixture.path('volunteer'), file)
const rollBack = (role: Role, file: string): void =>
  copyFileSync(join(fixture.path(role, 'earlier'), file), join(fixture.path(role), file))

async function run(...command: string[]): Promise<string> {
  const { stdout, stderr } = await runAskeeInReusedProcess([...command, '--data', fixture.path('volunteer')])
  return stdout + stderr
}

describe('a damaged data directory', { timeout: 300_000 }, () => {
  it('STO-3 has a class for every file', () => {
    const found = (['volunteer', 'researcher'] as const).flatMap((role) => [
      ...listFiles(fixture.path(role, 'stop')),
      ...listFiles(fixture.path(role, 'power-cut')),
    ])
    const unknown = ['new.db', 'new/a.tmp', 'remembered/new.sealed', 'keys/new']
    expect([...found, ...unknown].filter((file) => !classifyFile(file))).toEqual(unknown)
  })

  it.each([
    ['volunteer', 'consents.db', 'consents-suspended'],
    ['researcher', 'compute.db', 'admission-closed'],
  ] as const)(
    'STO-3 widens no right if a %s’s last decision is lost from the log of %s',
    async (role, file, outcome) => {
      const log = `${file}-wal`
      const earlier = readFileSync(join(fixture.path(role, 'earlier'), log))
      const damage = await fixture.check(role, 'power-cut', log, (path) => {
        const changed = readFileSync(path).findIndex((byte, at) => byte !== earlier[at])
        DAMAGES.zeroed(path, Math.ceil(changed / 4096))
      })
      expect(damage).toMatchObject([
        { file: log, outcome: 'changes-lost' },
        { file, outcome },
      ])
    },
  )

  it('STO-3 starts unaided if each damaged file has a copy or is replaceable', async () => {
    const restored = ['keys/device.key', 'keys/store.key', 'generations', 'keys/secrets/node.secret']
    const damage = await fixture.check('volunteer', 'stop', RULES, () => {
      rollBack('volunteer', RULES)
      for (const file of [...restored, 'personality.db', 'blocks/key-check']) DAMAGES.zeroed(fileOf(file))
    })
    expect(damage.map(({ file, outcome }) => [file, outcome])).toEqual([
      ...restored.map((file) => [file, 'restored']),
      [RULES, 'restored'],
      ['personality.db', 'rebuilt'],
    ])
  })

  it('STO-3 stops work while the rules are lost with their copy, and is paused by the repair', async () => {
    await fixture.reset('stop')
    for (const file of [RULES, `${RULES}.copy`]) rollBack('volunteer', file)
    const agent = await fixture.start('volunteer')
    await agent.client.acknowledgeDamage()
    await agent.client.runAnyway({ forMs: 60_000 })
    expect((await agent.client.state()).reasons[0]).toMatchObject({
      code: 'safety/data-damaged',
      action: 'stop',
    })
    for (const command of [['why'], ['status'], ['rules', 'show']])
      expect(await run(...command)).toMatch(/\(your rules\) was damaged.*data repair/)

    await agent.client.repair()
    await agent.stop()
    const { client } = await fixture.start('volunteer')
    expect(await client.state()).toMatchObject({
      reasons: [{ code: 'person/paused' }],
      damage: [{ file: RULES, outcome: 'paused' }],
    })
    expect(statSync(fileOf(`set-aside/1/${RULES}`)).size).toBeGreaterThan(0)
    expect(await run('data', 'acknowledge')).toContain('cleared')
  })

  it.runIf(isChromiumInstalled)(
    'STO-3 lets a volunteer resume a suspended consent in the window',
    async () => {
      await fixture.reset('stop')
      for (const file of ['generations', 'generations.copy']) DAMAGES.zeroed(fileOf(file))
      await fixture.repair('volunteer')
      const agent = await fixture.start('volunteer')
      const browser = await openChromium()
      onTestFinished(() => browser.close())
      const page = await openDashboardPage(agent, browser, 'consents')
      await page.waitForSelector('.notice >> text=Askee has repaired its data.')
      await page.click('button[aria-label^="Resume:"]')
      await page.waitForSelector('text=Allowed until')
      await page.waitForSelector('text=Your consents were suspended', { state: 'detached' })
      await page.click('button:text-is("Resume")')
      await page.waitForSelector('text=Work was paused', { state: 'detached' })
      expect((await agent.client.consents()).filter(({ live }) => live)).toHaveLength(1)
    },
  )

  it('STO-3 records the loss of the audit log in the new one', async () => {
    await fixture.reset('stop')
    rmSync(fileOf('audit.db'))
    await expect(fixture.start('volunteer')).rejects.toThrow('askee data repair')
    expect(await run('why')).toContain('its data is damaged')
    expect(await run('data', 'repair')).toMatch(/audit\.db .* Its contents are lost/)
    const { client } = await fixture.start('volunteer')
    const { entries } = await client.auditLog({ limit: 100 })
    expect(entries.find(({ action }) => action === 'state.repaired')?.content).toMatchObject({
      file: 'audit.db',
      lost: 'all',
    })
    await fixture.mesh.stopAgents()
    expect(eraseData(fixture.path('volunteer'))).toEqual([])
    mkdirSync(fixture.path('volunteer'))
  })

  it('STO-3 restricts everything if the generations file is lost with its copy', async () => {
    await fixture.reset('stop')
    for (const file of ['generations', 'generations.copy']) DAMAGES.zeroed(fileOf(file), 0)
    await fixture.repair('volunteer')
    const { client } = await fixture.start('volunteer')
    expect((await client.state()).reasons).toMatchObject([
      { code: 'consent/suspended' },
      { code: 'person/paused' },
    ])
    expect((await client.admission()).mode).toBe('approved')
    const outcomes = async () => (await client.state()).damage?.map(({ outcome }) => outcome)
    expect(await outcomes()).toContain('admission-closed')
    await client.setAdmission({ mode: 'invited' })
    expect(await outcomes()).not.toContain('admission-closed')
  })

  it('STO-3 reports a lost setting until it is set again', async () => {
    await fixture.reset('stop')
    for (const end of ['', '.copy']) writeFileSync(fileOf(`remembered/relay.sealed${end}`), 'damaged')
    const { client } = await fixture.start('volunteer')
    expect((await client.state()).damage).toMatchObject([{ outcome: 'turned-off' }])
    await client.setRelaySettings({ relay: null, stun: null })
    expect((await client.state()).damage).toBeUndefined()
  })

  it('STO-3 never replaces an identity that is lost with its copy', async () => {
    await fixture.reset('stop')
    for (const end of ['', '.copy']) DAMAGES.zeroed(fileOf(`keys/secrets/node.secret${end}`))
    await expect(fixture.repair('volunteer')).rejects.toThrow('askee keys restore')
  })

  it('STO-3 applies no relay setting that it cannot store', async () => {
    await fixture.reset('stop')
    const { client } = await fixture.start('volunteer')
    mkdirSync(fileOf('remembered/relay.sealed.copy'))
    await expect(client.setRelaySettings({ relay: null, stun: '127.0.0.1:3478' })).rejects.toThrow(
      'Nothing was changed',
    )
    expect((await client.status()).stunServers).toEqual([])
  })
})
