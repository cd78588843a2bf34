import { execFileSync } from 'node:child_process'
import { buildFullLink, parseInvitationLink } from '@askee/discovery'
import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { collectPageErrors, isChromiumInstalled, openChromium } from '../../fixtures/browser/chromium.ts'
import { findProblemsInAllLooks, openDashboardPage } from '../../fixtures/browser/window.ts'
import { AgentMeshFixture, type InProcessAgent } from '../../fixtures/mesh.ts'

const TERMS = { purpose: 'Map coral bleaching', name: 'Reef Atlas', kinds: ['scientific-compute' as const] }

async function agree({ client }: InProcessAgent, link: string): Promise<void> {
  const { id } = await client.join(link)
  await client.agree(id, (await client.review(id, {})).textDigest)
}

describe.skipIf(!isChromiumInstalled)('the Invite screen', () => {
  const mesh = new AgentMeshFixture()
  let browser: Browser
  let lab: InProcessAgent
  let friend: InProcessAgent
  beforeAll(async () => {
    ;[browser, lab, friend] = await Promise.all([openChromium(), mesh.host('lab'), mesh.host('friend')])
  })
  afterAll(async () => {
    await browser?.close()
    await mesh.stop()
  })

  it('DIS-6 shows the first friend arrive, also on Now, and stops offering a code that is used up', async () => {
    const { link } = await lab.client.createInvitation({ ...TERMS, private: { maxMachines: 1 } })
    const [page, now] = [
      await openDashboardPage(lab, browser, 'invite'),
      await openDashboardPage(lab, browser),
    ]
    await page.getByText('Nobody has offered to help yet.').waitFor()
    await page.getByText('Copy link').waitFor()
    await agree(friend, link)
    for (const one of [page, now]) await one.getByText('1 computer has offered to help you.').waitFor()
    await page.getByText('is used up').waitFor()
    expect(await page.getByText('Copy link').count()).toBe(0)
    expect(await findProblemsInAllLooks(page, 'invite-arrived')).toEqual([])
  })

  it('DIS-6 leads to a server for people elsewhere, and offers them no local code', async () => {
    await lab.client.createInvitation(TERMS)
    const page = await openDashboardPage(lab, browser, 'invite')
    await page.getByText('Copy link').waitFor()
    await page.getByLabel('Elsewhere').check()
    await page.getByText('askee serve --domain').waitFor()
    expect(await page.getByText('Copy link').count()).toBe(0)
    expect(await findProblemsInAllLooks(page, 'invite-elsewhere')).toEqual([])
    await page.getByText('All steps').click()
    await page.waitForSelector('h1:has-text("Get friends to join")')
  })

  it('DIS-6 previews a page and saves it, and asks only for the missing part of the profile', async () => {
    await lab.client.setProfile({ about: 'We map reefs from satellite pictures.' })
    await lab.client.createInvitation({ ...TERMS, purpose: 'Count corals' })
    const page = await openDashboardPage(lab, browser, 'invite')
    const errors = collectPageErrors(page)
    await page.getByText('Add a picture', { exact: true }).waitFor()
    const card = page.locator('.own-invitation', { hasText: 'Count corals' })
    await card.getByText('A web page and a poster').click()
    await card.getByLabel('Address of the page').fill('reef.example.org/help')
    await card.getByText('Make the code and the poster').click()
    await card.locator('.page-preview', { hasText: 'We map reefs' }).waitFor()
    expect(await card.locator('.website').textContent()).toBe('https://reef.example.org/help/')
    const [download] = await Promise.all([
      page.waitForEvent('download'),
      card.getByText('Save the page').click(),
    ])
    const folder = `${mesh.directory}/page`
    execFileSync('python3', ['-m', 'zipfile', '-e', await download.path(), folder])
    expect(await findProblemsInAllLooks(page, 'invite-page')).toEqual([])
    expect(errors).toEqual([])
    const visitor = await browser.newPage({ locale: 'en' })
    await visitor.goto(`file://${folder}/index.html`)
    await visitor.getByText('We map reefs from satellite pictures.').waitFor()
  })

  it('DIS-6 shows the address of a served page as text in the app, which opens no other site', async () => {
    const address = 'https://reef.example.org/i/corals'
    const invitation = await lab.client.createInvitation({ ...TERMS, purpose: 'Count sponges' })
    const poster = await lab.client.invitationPoster(invitation.id, { url: address })
    const page = await openDashboardPage(lab, browser, 'invite', {})
    await page.addInitScript('globalThis.askeeDesktop = { settings: async () => ({}) }')
    // Only a server with a domain has such an address.
    const served = (await lab.client.invitations()).map((one) => ({ ...one, page: address }))
    await page.route('**/v1/invitations', (route) => route.fulfill({ json: served }))
    await page.route('**/poster', (route) => route.fulfill({ json: poster }))
    await page.reload()
    const card = page.locator('.own-invitation', { hasText: 'Count sponges' })
    expect(await card.locator('.page-preview code').textContent()).toBe(address)
    expect(await card.locator('.page-preview a').count()).toBe(0)
  })

  it('DIS-6 warns before the terms of an invitation from another private network', async () => {
    const link = parseInvitationLink((await lab.client.createInvitation(TERMS)).link)
    if (link.form !== 'whole') throw new Error('expected a full link')
    // Opening a link dials nothing, and this test does not agree.
    const far = buildFullLink(link.manifest, [`/ip6/fd00:a5ee::2/tcp/4001/p2p/${lab.node}`])
    const page = await openDashboardPage(await mesh.host('far'), browser, 'join')
    await page.fill('#link', far)
    await page.press('#link', 'Enter')
    await page.getByText('This invitation works only in the project’s own network.').waitFor()
  })
})
