import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { proposeRelease, signAndPublish } from '../src/maintain/index.ts'
import { describeUpgradeSteps, UPGRADE_FIELD } from '../src/upgrade-steps.ts'
import { TestRepository } from './published.ts'

const STEPS = ['0.11.0', '0.10.0', '0.9.0', '0.8.0'].map((version) => ({ version, text: `- Do ${version}.` }))

let published: TestRepository
beforeEach(() => {
  published = new TestRepository()
  const file = join(published.home, 'askee-0.10.0.tgz')
  writeFileSync(file, 'a package')
  proposeRelease(published, [file], 'It is faster', STEPS)
})
afterEach(() => published.remove())

it('UPD-1 lists the steps after the installed release up to the offered one, oldest first', async () => {
  signAndPublish(published)
  const { notes, steps = [] } = await published.look().newest()
  expect(notes).toBe('It is faster')
  expect(describeUpgradeSteps(steps, '0.8.0')).toBe(
    'Before you upgrade to 0.9.0:\n- Do 0.9.0.\n\nBefore you upgrade to 0.10.0:\n- Do 0.10.0.',
  )
  expect(describeUpgradeSteps(steps, '0.10.0')).toBe('')
})

it('UPD-1 keeps the steps when a release is renewed', async () => {
  signAndPublish(published)
  proposeRelease(published, [], '')
  signAndPublish(published)
  expect((await published.look().newest()).steps).toEqual(STEPS.slice(1))
})

it('UPD-1 refuses steps that were changed after the maintainers signed them', async () => {
  signAndPublish(published)
  published.write('1.targets.json', published.read('1.targets.json').replace('Do 0.9.0', 'Do evil!'))
  signAndPublish(published)
  await expect(published.look().newest()).rejects.toMatchObject({ code: 'update/signatures' })
})

it('UPD-1 offers a release whose steps exceed their limit, and points to the changelog', async () => {
  const proposal = JSON.parse(published.read('../proposed/targets.json'))
  proposal.signed[UPGRADE_FIELD].steps[0].text = 'x'.repeat(10_001)
  published.write('../proposed/targets.json', JSON.stringify(proposal))
  signAndPublish(published)
  const { notes, steps } = await published.look().newest()
  expect(steps).toBeUndefined()
  expect(notes).toMatch(/^It is faster\n\nOnce it is installed.*help changelog$/)
})
