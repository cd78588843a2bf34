/** The macOS app: a signed disk image when built on a Mac, and an unsigned archive elsewhere. */
import { cpSync, mkdirSync, readFileSync, renameSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { create } from 'tar'
import { locateBundledCommand } from '../../apps/desktop/src/agent/command.ts'
import { APP_ID } from '../../apps/desktop/src/identity.ts'
import {
  ASKEE_PACKAGE_VERSION,
  addAppToResources,
  copyElectron,
  ICON_PATH,
  type InstallerBuildContext,
  type InstallerBuilder,
  installerOutputPath,
  runTool,
} from './build.ts'
import { replaceMachOUuid } from './mach-o.ts'
import { notarizeDiskImage, signMacosApp } from './signing.ts'

type PlistValue = string | boolean | readonly PlistValue[] | { readonly [key: string]: PlistValue }

const DISK_IMAGE_ATTEMPTS = 10
/** Node 26 needs macOS 13.5. Every Mac with Apple silicon can run 14. */
const MINIMUM_VERSIONS = { arm64: '14.0', x64: '13.5' }
const INFO = {
  CFBundleIdentifier: APP_ID,
  CFBundleName: 'Askee',
  CFBundleDisplayName: 'Askee',
  CFBundleExecutable: 'Askee',
  CFBundleIconFile: 'askee.icns',
  CFBundlePackageType: 'APPL',
  CFBundleInfoDictionaryVersion: '6.0',
  CFBundleShortVersionString: ASKEE_PACKAGE_VERSION,
  CFBundleVersion: ASKEE_PACKAGE_VERSION,
  LSApplicationCategoryType: 'public.app-category.education',
  NSLocalNetworkUsageDescription: 'Askee finds other computers with Askee on your network.',
}
const ELECTRON_INFO = {
  CFBundleURLTypes: [{ CFBundleURLName: 'Askee invitation', CFBundleURLSchemes: ['askee'] }],
  LSEnvironment: { MallocNanoZone: '0' },
  NSCameraUsageDescription: 'Askee reads the code of an invitation.',
  NSHighResolutionCapable: true,
  NSMainNibFile: 'MainMenu',
  NSPrincipalClass: 'AtomApplication',
  NSSupportsAutomaticGraphicsSwitching: true,
}

export const macosBuilder: InstallerBuilder = {
  platform: 'darwin',
  architectures: ['arm64', 'x64'],
  checkTools() {
    if (process.platform === 'win32')
      throw new Error('Windows cannot store the links and modes of a macOS app')
  },
  pack,
}

async function pack(build: InstallerBuildContext): Promise<string[]> {
  const app = await assembleMacosAppBundle(build)
  const name = installerOutputPath(build)
  if (process.platform !== 'darwin') {
    process.stderr.write(
      'Only a Mac can sign the app. Before its first start: codesign --force --deep --sign - Askee.app\n',
    )
    const gzip = { level: build.compress ? 6 : 0 }
    await create({ file: `${name}.app.tar.gz`, cwd: dirname(app), gzip, portable: true }, ['Askee.app'])
    return [`${name}.app.tar.gz`]
  }
  // Changing the fuses, the UUID and Info.plist broke Electron's signature, and Apple silicon runs no code without one.
  signMacosApp(app)
  symlinkSync('/Applications', join(dirname(app), 'Applications'))
  const format = build.compress ? 'UDZO' : 'UDRO'
  await createDiskImage('-volname', 'Askee', '-format', format, '-srcfolder', dirname(app), `${name}.dmg`)
  notarizeDiskImage(`${name}.dmg`)
  return [`${name}.dmg`]
}

/** Runs `hdiutil create`, which fails with "Resource busy" while the system scans the new volume. */
export async function createDiskImage(...args: readonly string[]): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    try {
      return runTool('hdiutil', 'create', '-ov', ...args)
    } catch (error) {
      if (attempt === DISK_IMAGE_ATTEMPTS) throw error
    }
    process.stderr.write(`hdiutil failed; trying again in ${attempt} s\n`)
    await sleep(attempt * 1000)
  }
}

/** Builds `Askee.app` in a directory of its own, and returns its path. */
export async function assembleMacosAppBundle({
  stage,
  agent,
  electron,
  target,
}: InstallerBuildContext): Promise<string> {
  const app = join(stage, 'image/Askee.app')
  const program = join(app, 'Contents/MacOS/Askee')
  const resources = join(app, 'Contents/Resources')
  mkdirSync(dirname(app))
  if (electron === undefined) {
    const node = relative(resources, locateBundledCommand(resources, target)[0])
    const script = `#!/bin/sh\nresources=\${0%/*}/../Resources\nexec "$resources/${node}" "$resources/app/launcher.js" "$@"\n`
    mkdirSync(dirname(program), { recursive: true })
    writeFileSync(program, script, { mode: 0o755 })
  } else {
    const copy = join(stage, 'electron')
    renameSync(await copyElectron(electron, copy), join(copy, 'Electron.app/Contents/MacOS/Askee'))
    renameSync(join(copy, 'Electron.app'), app)
    // macOS ties the local network permission to this UUID, which all apps on one Electron version would share.
    replaceMachOUuid(program, APP_ID)
    for (const name of ['LICENSE', 'LICENSES.chromium.html']) cpSync(join(copy, name), join(resources, name))
  }
  addAppToResources(resources, agent)
  mkdirSync(join(resources, 'bin'))
  symlinkSync(join('..', locateBundledCommand('', target)[1]), join(resources, 'bin/askee'))
  writeFileSync(join(resources, 'askee.icns'), icns(readFileSync(ICON_PATH)))
  const info = plist({
    ...INFO,
    LSMinimumSystemVersion: MINIMUM_VERSIONS[target.arch === 'arm64' ? 'arm64' : 'x64'],
    ...(electron === undefined ? { LSUIElement: true } : ELECTRON_INFO),
  })
  writeFileSync(
    join(app, 'Contents/Info.plist'),
    `<?xml version="1.0" encoding="UTF-8"?>\n<plist version="1.0">\n${info}\n</plist>\n`,
  )
  return app
}

/** Encodes a value as XML. No string here needs escaping. */
function plist(value: PlistValue): string {
  if (typeof value === 'string') return `<string>${value}</string>`
  if (typeof value === 'boolean') return `<${value}/>`
  if (Array.isArray(value)) return `<array>${value.map(plist).join('')}</array>`
  const entries = Object.entries(value).map(([key, entry]) => `<key>${key}</key>${plist(entry)}\n`)
  return `<dict>\n${entries.join('')}</dict>`
}

/** Wraps a PNG of 256 by 256 pixels in Apple's icon format. */
function icns(png: Buffer): Buffer {
  const chunk = (type: string, data: Buffer): Buffer => {
    const header = Buffer.alloc(8, type)
    header.writeUInt32BE(header.length + data.length, 4)
    return Buffer.concat([header, data])
  }
  return chunk('icns', chunk('ic08', png))
}
