/** The Debian packages: `askee`, the command with its systemd user service, and `askee-desktop`, the app. */
import { spawnSync } from 'node:child_process'
import {
  chmodSync,
  cpSync,
  globSync,
  mkdirSync,
  readFileSync,
  renameSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import type { ElectronBuild } from '../../apps/desktop/scripts/electron.ts'
import {
  ASKEE_PACKAGE_VERSION,
  addAppToResources,
  copyElectron,
  DIST_DIRECTORY,
  type InstallerBuildContext,
  type InstallerBuilder,
  ROOT,
  runTool,
} from './build.ts'

const DEB = join(ROOT, 'installers/linux/deb')
/** SQLite's prebuilt library needs these versions, and Node needs libatomic. */
const LIBRARIES = 'libc6 (>= 2.34), libstdc++6 (>= 11), libatomic1'
const OTHER_NOTICES = `Askee may be used under either license below. The notices of the code that it
contains are the files with LICENSE in their names in /usr/lib/askee and
/usr/lib/askee-desktop.
`

export const linuxBuilder: InstallerBuilder = {
  platform: 'linux',
  architectures: ['x64', 'arm64'],
  checkTools() {
    if (spawnSync('dpkg-deb', ['--version']).status !== 0)
      throw new Error('dpkg-deb is missing: install dpkg')
  },
  async pack(build) {
    const command = packCommand(build)
    if (build.electron !== undefined) return [command, await packDesktop(build, build.electron)]
    process.stderr.write(
      'Without Electron, askee-desktop is left out. askee ui opens the window in the browser.\n',
    )
    return [command]
  },
}

function packCommand(build: InstallerBuildContext): string {
  const root = join(build.stage, 'askee')
  for (const folder of ['usr/bin', 'usr/lib']) mkdirSync(join(root, folder), { recursive: true })
  warnAboutNewerGlibc(build.agent)
  renameSync(build.agent, join(root, 'usr/lib/askee'))
  symlinkSync('../lib/askee/node_modules/askee/lib/apps/cli/bin/askee.js', join(root, 'usr/bin/askee'))
  install('askee.service', join(root, 'usr/lib/systemd/user/askee.service'))
  install('askee.templates', join(root, 'DEBIAN/templates'))
  install('askee.prerm', join(root, 'DEBIAN/prerm'), 0o755)
  addProfile(root, 'askee-userns', readFileSync(join(DEB, 'askee.postinst'), 'utf8'))
  return packFolder(build, 'askee', {
    Depends: `${LIBRARIES}, debconf (>= 0.5) | debconf-2.0`,
    Recommends: 'bubblewrap',
    Description:
      'Volunteer computing that asks first\n Runs sandboxed tasks for those whom you agreed to help, and nothing for anybody else.',
  })
}

/** Warns about each library that needs a newer glibc than the package declares, as one compiled on a newer system may. */
function warnAboutNewerGlibc(folder: string): void {
  const declared = Number(/>= 2\.(\d+)/.exec(LIBRARIES)?.[1])
  for (const path of globSync('**/*.{node,so}', { cwd: folder })) {
    const versions = readFileSync(join(folder, path), 'latin1').matchAll(/\0GLIBC_2\.(\d+)/g)
    const needed = Math.max(...[...versions].map(([, minor]) => Number(minor)))
    if (needed > declared)
      process.stderr.write(`${path} needs glibc 2.${needed}, but the package accepts 2.${declared}.\n`)
  }
}

async function packDesktop(build: InstallerBuildContext, electron: ElectronBuild): Promise<string> {
  const root = join(build.stage, 'askee-desktop')
  const folder = join(root, 'usr/lib/askee-desktop')
  renameSync(await copyElectron(electron, folder), join(folder, 'askee-desktop'))
  addAppToResources(join(folder, 'resources'))
  // Chromium's sandbox helper must be setuid on kernels without unprivileged user namespaces.
  chmodSync(join(folder, 'chrome-sandbox'), 0o4755)
  mkdirSync(join(root, 'usr/bin'))
  symlinkSync('../lib/askee-desktop/askee-desktop', join(root, 'usr/bin/askee-desktop'))
  install('askee-desktop.desktop', join(root, 'usr/share/applications/askee-desktop.desktop'))
  cpSync(
    join(ROOT, 'apps/dashboard/page/icon.svg'),
    join(root, 'usr/share/icons/hicolor/scalable/apps/askee.svg'),
  )
  addProfile(root, 'askee-desktop', '#!/bin/sh\nset -e\n#APPARMOR#\n')
  return packFolder(build, 'askee-desktop', {
    // The t64 names come first: on Ubuntu 24.04 libasound2 is virtual, and apt may choose an incomplete provider.
    Depends: `askee (= ${ASKEE_PACKAGE_VERSION}), libgtk-3-0t64 | libgtk-3-0, libnss3, libasound2t64 | libasound2, libgbm1, libnotify4, libxss1, xdg-utils`,
    Description:
      'Volunteer computing that asks first: the app\n A tray icon and a window for the askee command.',
  })
}

/**
 * Adds an AppArmor profile to a Debian package, with the maintainer scripts that manage the profile.
 * @param postinst the post-install script; its `#APPARMOR#` line is replaced by the code that loads the profile
 */
function addProfile(root: string, name: string, postinst: string): void {
  const fragment = (file: string): string =>
    readFileSync(join(DEB, file), 'utf8').replaceAll('#PROFILE#', name)
  install(`${name}.apparmor`, join(root, 'usr/share/askee/apparmor', name))
  mkdirSync(join(root, 'DEBIAN'), { recursive: true })
  const script = postinst.replace('#APPARMOR#\n', () => fragment('apparmor.postinst'))
  writeFileSync(join(root, 'DEBIAN/postinst'), script, { mode: 0o755 })
  writeFileSync(join(root, 'DEBIAN/postrm'), fragment('apparmor.postrm'), { mode: 0o755 })
}

function install(name: string, path: string, mode = 0o644): void {
  mkdirSync(dirname(path), { recursive: true })
  cpSync(join(DEB, name), path)
  chmodSync(path, mode)
}

function packFolder(
  { stage, target, compress }: InstallerBuildContext,
  name: string,
  fields: Readonly<Record<string, string>>,
): string {
  const root = join(stage, name)
  const architecture = target.arch === 'arm64' ? 'arm64' : 'amd64'
  const control = {
    Package: name,
    Version: ASKEE_PACKAGE_VERSION,
    Architecture: architecture,
    Maintainer: 'The Askee maintainers <maintainers@askee.invalid>',
    Section: 'science',
    ...fields,
  }
  const lines = Object.entries(control).map(([field, value]) => `${field}: ${value}\n`)
  writeFileSync(join(root, 'DEBIAN/control'), lines.join(''))
  const documents = join(root, 'usr/share/doc', name)
  mkdirSync(documents, { recursive: true })
  const licences = ['LICENSE-APACHE', 'LICENSE-MIT'].map((file) => readFileSync(join(ROOT, file), 'utf8'))
  writeFileSync(join(documents, 'copyright'), [OTHER_NOTICES, ...licences].join('\n'))
  // Set permissions regardless of the umask: root runs these files, so only root may change them.
  runTool('chmod', '-R', 'u+rwX,go+rX,go-w', root)
  const file = join(DIST_DIRECTORY, `${name}_${ASKEE_PACKAGE_VERSION}_${architecture}.deb`)
  // Without uniform compression the control file gets gzip, which `askee serve` can read.
  runTool(
    'dpkg-deb',
    '--root-owner-group',
    '--no-uniform-compression',
    compress ? '-Zxz' : '-Znone',
    '--build',
    root,
    file,
  )
  return file
}
