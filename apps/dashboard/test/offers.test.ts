import { expect, it } from 'vitest'
import { type Installer, isOutdated, listOffers, listSteps } from '../src/invitation-page/downloads/offers.ts'

function installer(name: string, properties: Partial<Installer> = {}): Installer {
  return {
    name,
    href: name,
    kind: 'deb',
    system: 'linux',
    processor: 'x64',
    signature: 'none',
    hasApp: true,
    ...properties,
  }
}

it('DIS-6 offers the Debian app only together with the command of its version and CPU', () => {
  const names = [
    'askee_1_amd64.deb',
    'askee_1_arm64.deb',
    'askee-desktop_1_amd64.deb',
    'askee-desktop_2_arm64.deb',
  ]
  expect(
    listOffers(names.map((name) => installer(name))).map((offer) => offer.map(({ name }) => name)),
  ).toEqual([['askee_1_arm64.deb'], ['askee-desktop_1_amd64.deb', 'askee_1_amd64.deb']])
})

it.each([
  ['exe', 'none', 'windowsWarning'],
  ['exe', 'unknown', 'windowsWarning'],
  ['exe', 'signed', 'windowsSigned'],
  ['dmg', 'signed', 'macWarning'],
  ['dmg', 'notarized', 'macNotarized'],
  ['app-archive', 'unknown', 'signArchive'],
] as const)('DIS-6 gives the kind %s with the signature %s the step %s', (kind, signature, step) => {
  expect(listSteps([installer('a', { kind, signature })]).map(({ text }) => text)).toContain(step)
})

it('DIS-6 quotes a file name in a command', () => {
  expect(listSteps([installer("it's (1).deb")])[0]?.command).toBe(
    String.raw`sudo apt install './it'\''s (1).deb'`,
  )
})

it('DIS-6 counts an installer as outdated only beside a newer one for the same system and CPU', () => {
  const windows = { kind: 'exe', system: 'windows' } as const
  const offers = listOffers([
    installer('Askee-0.10.0-x64-setup.exe', windows),
    installer('Askee-0.6.0-x64-setup.exe', windows),
    installer('Askee-0.6.0-arm64-setup.exe', { ...windows, processor: 'arm64' }),
    installer('Askee Setup.exe', windows),
    installer('Askee-0.6.0-x64.dmg', { kind: 'dmg', system: 'mac' }),
  ])
  const outdated = offers.filter((offer) => isOutdated(offer, offers))
  expect(outdated.map(([{ name }]) => name)).toEqual(['Askee-0.6.0-x64-setup.exe'])
})
