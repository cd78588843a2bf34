/** Code signing. installers/README.md lists its environment variables. */
import { execFileSync, spawnSync } from 'node:child_process'
import { closeSync, openSync, readdirSync, readSync } from 'node:fs'
import { basename, join, sep } from 'node:path'
import { renameWithRetrySync } from '@askee/core'
import { ROOT, runTool } from './build.ts'

const ENTITLEMENTS = join(ROOT, 'installers/macos/entitlements.plist')
const NODE_ENTITLEMENTS = join(ROOT, 'installers/macos/node-entitlements.plist')
/** The first bytes of a Mach-O file for one 64-bit CPU, and of one for several. */
const MACH_O = ['cffaedfe', 'cafebabe']

export function hasWindowsSigner(): boolean {
  return Boolean(process.env.ASKEE_SIGN_COMMAND || process.env.ASKEE_SIGN_CERTIFICATE)
}

/**
 * Signs every executable and library in a folder, whatever its extension, because Smart App Control judges each of them. Files
 * that their vendor has signed keep that signature.
 */
export function signWindowsFolder(folder: string): void {
  for (const file of listFiles(folder)) if (isUnsignedPe(file)) signWindowsFile(file)
}

export function signWindowsFile(file: string): void {
  const {
    ASKEE_SIGN_COMMAND,
    ASKEE_SIGN_CERTIFICATE = '',
    ASKEE_SIGN_PASSWORD_FILE,
    ASKEE_SIGN_TIMESTAMP,
  } = process.env
  if (ASKEE_SIGN_COMMAND) {
    const [command, ...args] = JSON.parse(ASKEE_SIGN_COMMAND)
    // The error of `runTool` would repeat the arguments, which may include a password.
    const { status, error } = spawnSync(command, [...args, file], { cwd: ROOT, stdio: ['ignore', 2, 2] })
    if (status !== 0)
      throw new Error(`${command} did not sign ${file}: ${error?.message ?? `exit code ${status}`}`)
  } else {
    const password = ASKEE_SIGN_PASSWORD_FILE ? ['-readpass', ASKEE_SIGN_PASSWORD_FILE] : []
    const timestamp = ASKEE_SIGN_TIMESTAMP ? ['-ts', ASKEE_SIGN_TIMESTAMP] : []
    const options = [
      '-pkcs12',
      ASKEE_SIGN_CERTIFICATE,
      ...password,
      ...timestamp,
      '-h',
      'sha256',
      '-n',
      'Askee',
    ]
    runTool('osslsigncode', 'sign', ...options, '-in', file, '-out', `${file}.signed`)
    renameWithRetrySync(`${file}.signed`, file)
  }
  if (isUnsignedPe(file)) throw new Error(`${file} has no signature after signing`)
}

/**
 * Signs an app from the inside out, because each signature covers those within. `codesign --deep` would miss the programs in
 * `Resources`. Without an identity the signature is ad hoc, which Apple silicon needs to run anything.
 */
export function signMacosApp(app: string): void {
  const identity = process.env.ASKEE_SIGN_IDENTITY
  // The hardened runtime refuses libraries that are signed ad hoc.
  const options = identity ? [identity, '--options', 'runtime', '--timestamp'] : ['-']
  // A bundle's signature includes its main executable.
  const programs = listFiles(app).filter(
    (file) => !file.includes('/Contents/MacOS/') && MACH_O.includes(readHead(file).toString('hex', 0, 4)),
  )
  const bundles = readdirSync(app, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isDirectory() && /\.(?:app|framework)$/.test(entry.name))
    .map(({ parentPath, name }) => join(parentPath, name))
  const deepestFirst = [...programs, ...bundles].sort((a, b) => b.split(sep).length - a.split(sep).length)
  for (const path of [...deepestFirst, app]) {
    const entitlements = basename(path) === 'node' ? NODE_ENTITLEMENTS : ENTITLEMENTS
    runTool('codesign', '--force', '--sign', ...options, '--entitlements', entitlements, path)
  }
}

/** Signs a disk image, has Apple notarize it, and attaches the ticket. Does nothing without an identity. */
export function notarizeDiskImage(image: string): void {
  const {
    ASKEE_SIGN_IDENTITY: identity,
    ASKEE_NOTARY_PROFILE: profile,
    ASKEE_NOTARY_KEYCHAIN: keychain,
  } = process.env
  if (identity) runTool('codesign', '--force', '--sign', identity, '--timestamp', image)
  if (!identity || !profile)
    return void process.stderr.write('This image is not notarized, so Gatekeeper blocks a downloaded copy.\n')
  const submit = [
    'notarytool',
    'submit',
    image,
    '--keychain-profile',
    profile,
    ...(keychain ? ['--keychain', keychain] : []),
    '--wait',
    '--output-format',
    'json',
  ]
  // notarytool exits with 0 even if Apple rejects the image.
  const { id, status } = JSON.parse(execFileSync('xcrun', submit, { encoding: 'utf8' }))
  if (status !== 'Accepted')
    throw new Error(`notarization ended as ${status}. See: xcrun notarytool log ${id}`)
  runTool('xcrun', 'stapler', 'staple', image)
}

function isUnsignedPe(file: string): boolean {
  const head = readHead(file)
  const header = head.readUInt32LE(60)
  if (head.toString('latin1', 0, 2) !== 'MZ' || head.toString('latin1', header, header + 4) !== 'PE\0\0')
    return false
  // The size of the certificate table, which is the fifth data directory. The directories begin later in a 64-bit file.
  const is64Bit = head.readUInt16LE(header + 24) === 0x20b
  return head.readUInt32LE(header + 24 + (is64Bit ? 112 : 96) + 4 * 8 + 4) === 0
}

function listFiles(folder: string): string[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name))
}

/** The first 4 KiB of a file, padded with zeros. */
function readHead(file: string): Buffer {
  const head = Buffer.alloc(4096)
  const descriptor = openSync(file, 'r')
  readSync(descriptor, head)
  closeSync(descriptor)
  return head
}

// NSIS runs this file to sign the uninstaller, which exists only during its build.
if (import.meta.main) signWindowsFile(process.argv[2] ?? '')
