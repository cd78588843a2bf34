import { readFileSync } from 'node:fs'
import { listUpgradeSteps, parsePage, textOf } from '@askee/manual'
import { expect, it } from 'vitest'
import { upgradeSchema } from '../../packages/updates/src/upgrade-steps.ts'
import { relinkPage } from '../../scripts/packed-pages.ts'

const changelog = readFileSync('CHANGELOG.md', 'utf8')

it('UPD-1 the changelog has this version, and begins each release with its date and its gains', () => {
  const releases = parsePage('changelog', changelog)
    .filter(({ level }) => level === 2)
    .map(({ heading, body }) => ({ title: textOf(heading), gains: textOf(body) }))
    .filter(({ title }) => title !== 'Unreleased')
  const { version } = JSON.parse(readFileSync('package.json', 'utf8'))
  expect(releases[0]?.title.split(' ')[0]).toBe(version)
  for (const { title, gains } of releases) {
    expect(title).toMatch(/^\d+\.\d+\.\d+ \(\d{4}-\d\d-\d\d\)$/)
    expect(gains, title).not.toBe('')
  }
})

it("UPD-1 the changelog's upgrade steps fit into a release's metadata", () => {
  const { steps } = upgradeSchema.parse({ notes: '', steps: listUpgradeSteps(changelog) })
  expect(steps.find(({ version }) => version === '0.6.0')?.text).toContain('Update relays and servers first')
})

it.each([
  ['[`a`](docs/a.md#b) ![A](docs/a.png)', '[`a`](lib/docs/a.md#b) ![A](lib/docs/a.png)'],
  ['[Code](src/a.ts#L1)', "Code (`src/a.ts` in Askee's source code)"],
  ['[a](#b) [c](https://example.org) `f[0](x)`', undefined],
  ['```py\nf[0](x)\n```', undefined],
])('OPS-8 packs the links of %j', (page, packed) => {
  expect(relinkPage(page, (path) => (path.startsWith('docs/') ? `lib/${path}` : undefined))).toBe(
    packed ?? page,
  )
})
