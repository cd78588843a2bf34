/** Decides what the page offers to a visitor, and which steps remain after each download. */

/** An installer, with the properties that `@askee/server/installers` has found. */
export interface Installer {
  readonly name: string
  readonly href: string
  readonly kind: 'exe' | 'msi' | 'dmg' | 'pkg' | 'app-archive' | 'deb' | 'rpm' | 'npm'
  /** `node` means the npm package, which runs on every system. */
  readonly system: 'windows' | 'mac' | 'linux' | 'node'
  readonly processor: 'x64' | 'arm64' | 'any' | 'unknown'
  readonly signature: 'none' | 'signed' | 'notarized' | 'unknown'
  readonly hasApp: boolean
  readonly size?: number
  /** Saved under this name, the installer opens the invitation. */
  readonly nameWithInvitation?: string
}

/** The files of one installation. The first determines its properties. */
export type Offer = readonly [Installer, ...Installer[]]

export type StepText =
  | 'openFile'
  | 'windowsWarning'
  | 'windowsSigned'
  | 'openImage'
  | 'macWarning'
  | 'macNotarized'
  | 'signArchive'
  | 'install'
  | 'installWithNode'
  | 'join'
  | 'opensInvitation'
  | 'comeBack'

export interface Step {
  readonly text: StepText
  readonly command?: string
}

/** Groups installers into offers. The desktop app's Debian package needs that of the command, in the same version. */
export function listOffers(installers: readonly Installer[]): Offer[] {
  const byName = new Map(installers.map((installer) => [installer.name, installer]))
  const offers = installers.flatMap((installer): Offer[] => {
    if (!installer.name.startsWith('askee-desktop_')) return [[installer]]
    const command = byName.get(installer.name.replace('-desktop', ''))
    return command === undefined ? [] : [[installer, command]]
  })
  const included = new Set(offers.map(([, second]) => second))
  return offers.filter(([first]) => !included.has(first))
}

/** Whether another offer has a higher version in its file name, and the same kind, CPU and app. */
export function isOutdated([installer]: Offer, offers: readonly Offer[]): boolean {
  const versionOf = ({ name }: Installer): string | undefined => /\d+\.\d+\.\d+/.exec(name)?.[0]
  const { kind, processor, hasApp } = installer
  const version = versionOf(installer)
  if (version === undefined) return false
  return offers
    .filter(([other]) => other.kind === kind && other.processor === processor && other.hasApp === hasApp)
    .some(([other]) => version.localeCompare(versionOf(other) ?? version, 'en', { numeric: true }) < 0)
}

/** Returns the steps from the finished download to the invitation's terms. */
export function listSteps(offer: Offer): Step[] {
  const [{ kind, signature, nameWithInvitation }] = offer
  const files = offer.map(({ name }) => quoteForShell(`./${name}`)).join(' ')
  const last: Step = { text: nameWithInvitation === undefined ? 'comeBack' : 'opensInvitation' }
  const macCheck: Step = { text: signature === 'notarized' ? 'macNotarized' : 'macWarning' }
  const join: Step = { text: 'join', command: 'askee join LINK' }
  switch (kind) {
    case 'exe':
    case 'msi':
      return [
        { text: 'openFile' },
        { text: signature === 'signed' ? 'windowsSigned' : 'windowsWarning' },
        last,
      ]
    case 'dmg':
      return [{ text: 'openImage' }, macCheck, last]
    case 'pkg':
      return [{ text: 'openFile' }, macCheck, last]
    case 'app-archive':
      return [{ text: 'signArchive', command: 'codesign --force --deep --sign - Askee.app' }, macCheck, last]
    case 'deb':
    case 'rpm': {
      const command = `sudo ${kind === 'deb' ? 'apt' : 'dnf'} install ${files}`
      return [{ text: 'install', command }, offer[0].hasApp ? last : join]
    }
    case 'npm':
      return [{ text: 'installWithNode', command: `npm install -g ${files}` }, join]
  }
}

function quoteForShell(word: string): string {
  return /^[\w./+-]+$/.test(word) ? word : `'${word.replace(/'/g, `'\\''`)}'`
}
