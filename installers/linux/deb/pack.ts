/**
 * Builds the Debian packages in `dist` and prints their paths: `askee`, the command with its systemd user service,
 * and `askee-desktop`, the app. The app is skipped unless `ASKEE_ELECTRON` names an Electron directory.
 * `--uncompressed` is faster, for tests.
 */
import { execFileSync } from 'node:child_process'
import {
  chmodSync,
  cpSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { findElectron } from '../../../apps/desktop/scripts/electron.ts'

const ROOT = fileURLToPath(new URL('../../../', import.meta.url))
const DEB = join(ROOT, 'installers/linux/deb')
const { version } = JSON.parse(readFileSync(join(ROOT, 'apps/cli/package.json'), 'utf8')) as {
  version: string
}
/** Compressing the app takes two minutes, so tests skip it. */
const COMPRESSION = process.argv.includes('--uncompressed') ? ['-Znone'] : ['-Zxz']
const ARCHITECTURE = process.arch === 'arm64' ? 'arm64' : 'amd64'

packCommand()
const electron = findElectron()
if (electron === undefined) {
  process.stderr.write('askee-desktop was left out: ASKEE_ELECTRON names no folder with Electron\n')
} else packDesktop(dirname(electron))

function packCommand(): void {
  const stage = emptyStage('askee')
  const tarball = run('npm', 'run', '--silent', 'pack').trim().split('\n').at(-1) as string
  const installDir = join(stage, 'usr/lib/askee')
  mkdirSync(installDir, { recursive: true })
  writeFileSync(join(installDir, 'package.json'), '{ "private": true }\n')
  run(
    'npm',
    'install',
    '--prefix',
    installDir,
    '--ignore-scripts',
    '--no-audit',
    '--no-fund',
    '--silent',
    tarball,
  )
  const { bin } = JSON.parse(readFileSync(join(installDir, 'node_modules/askee/package.json'), 'utf8')) as {
    bin: { askee: string }
  }
  mkdirSync(join(stage, 'usr/bin'))
  symlinkSync(join('../lib/askee/node_modules/askee', bin.askee), join(stage, 'usr/bin/askee'))
  install('askee.service', join(stage, 'usr/lib/systemd/user/askee.service'))
  install('askee.templates', join(stage, 'DEBIAN/templates'))
  install('askee.postinst', join(stage, 'DEBIAN/postinst'), 0o755)
  install('askee.prerm', join(stage, 'DEBIAN/prerm'), 0o755)
  build(stage, 'askee', {
    Section: 'science',
    Depends: 'libc6 (>= 2.28), libstdc++6, debconf (>= 0.5) | debconf-2.0',
    Description:
      'Volunteer computing that asks first\n Runs sandboxed tasks for those whom you agreed to help, and nothing for anybody else.',
  })
}

function packDesktop(electronFolder: string): void {
  const stage = emptyStage('askee-desktop')
  const installDir = join(stage, 'usr/lib/askee-desktop')
  cpSync(electronFolder, installDir, { recursive: true })
  renameSync(join(installDir, 'electron'), join(installDir, 'askee-desktop'))
  rmSync(join(installDir, 'resources/default_app.asar'), { force: true })
  cpSync(join(ROOT, 'apps/desktop/build'), join(installDir, 'resources/app'), { recursive: true })
  // Chromium's sandbox helper must be setuid on kernels without unprivileged user namespaces.
  chmodSync(join(installDir, 'chrome-sandbox'), 0o4755)
  mkdirSync(join(stage, 'usr/bin'))
  symlinkSync('../lib/askee-desktop/askee-desktop', join(stage, 'usr/bin/askee-desktop'))
  install('askee-desktop.desktop', join(stage, 'usr/share/applications/askee-desktop.desktop'))
  install('askee-desktop.apparmor', join(stage, 'etc/apparmor.d/askee-desktop'))
  install('askee-desktop.postinst', join(stage, 'DEBIAN/postinst'), 0o755)
  const icon = join(stage, 'usr/share/icons/hicolor/scalable/apps/askee.svg')
  mkdirSync(dirname(icon), { recursive: true })
  cpSync(join(ROOT, 'apps/dashboard/page/icon.svg'), icon)
  writeFileSync(join(stage, 'DEBIAN/conffiles'), '/etc/apparmor.d/askee-desktop\n')
  build(stage, 'askee-desktop', {
    Section: 'science',
    Depends: `askee (= ${version}), libgtk-3-0 | libgtk-3-0t64, libnss3, libasound2 | libasound2t64, libgbm1, libxss1, xdg-utils`,
    Description:
      'Volunteer computing that asks first: the app\n A tray icon and a window for the askee command.',
  })
}

function emptyStage(name: string): string {
  const stage = join(ROOT, 'dist/deb', name)
  rmSync(stage, { recursive: true, force: true })
  mkdirSync(join(stage, 'DEBIAN'), { recursive: true })
  return stage
}

function install(name: string, path: string, mode = 0o644): void {
  mkdirSync(dirname(path), { recursive: true })
  cpSync(join(DEB, name), path)
  chmodSync(path, mode)
}

function build(stage: string, name: string, fields: Readonly<Record<string, string>>): void {
  const control = {
    Package: name,
    Version: version,
    Architecture: ARCHITECTURE,
    Maintainer: 'The Askee maintainers <maintainers@askee.invalid>',
    ...fields,
  }
  const lines = Object.entries(control).map(([field, value]) => `${field}: ${value}\n`)
  writeFileSync(join(stage, 'DEBIAN/control'), lines.join(''))
  const documents = join(stage, 'usr/share/doc', name)
  mkdirSync(documents, { recursive: true })
  const licences = readdirSync(ROOT).filter((file) => file.startsWith('LICENSE-'))
  writeFileSync(
    join(documents, 'copyright'),
    licences.map((file) => readFileSync(join(ROOT, file), 'utf8')).join('\n'),
  )
  // Set permissions regardless of the umask: root runs these files, so only root may change them.
  run('chmod', '-R', 'u+rwX,go+rX,go-w', stage)
  const file = join(ROOT, 'dist', `${name}_${version}_${ARCHITECTURE}.deb`)
  run('dpkg-deb', '--root-owner-group', ...COMPRESSION, '--build', stage, file)
  process.stdout.write(`${file}\n`)
}

function run(command: string, ...args: readonly string[]): string {
  return execFileSync(command, args, { cwd: ROOT, encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] })
}
