/**
 * `with-keys.ts SYSTEM [OPTION…]`: builds an installer like `npm run installer`, and signs it if a workflow's secrets are in the
 * environment. installers/README.md lists them. The keys exist as files only during the build.
 */
import { spawnSync } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { globSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const TIMESTAMP_SERVER = 'http://timestamp.digicert.com'

const {
  SIGNING_CERTIFICATE: certificate,
  SIGNING_PASSWORD: password = '',
  NOTARY_KEY: notaryKey,
  NOTARY_KEY_ID: notaryKeyId = '',
  NOTARY_ISSUER: notaryIssuer = '',
  ...environment
} = process.env
const args = process.argv.slice(2)
const folder = mkdtempSync(join(tmpdir(), 'askee-signing-'))
const keychain = join(folder, 'signing.keychain-db')
let originalKeychains: string[] | undefined

try {
  const env = { ...prepareKeys(), ...environment }
  const build = spawnSync(process.execPath, [join(import.meta.dirname, 'main.ts'), ...args], {
    env,
    stdio: 'inherit',
  })
  process.exitCode = build.status ?? 1
} finally {
  if (originalKeychains !== undefined)
    spawnSync('security', ['list-keychains', '-d', 'user', '-s', ...originalKeychains])
  rmSync(folder, { recursive: true, force: true })
}

/** Returns the variables that make the build sign. */
function prepareKeys(): Record<string, string> {
  if (!certificate) return {}
  const file = writeSecret('certificate.p12', Buffer.from(certificate, 'base64'))
  return args[0] === 'macos' ? prepareMacosKeys(file) : prepareWindowsKeys(file)
}

function prepareWindowsKeys(file: string): Record<string, string> {
  if (process.platform !== 'win32') {
    const passwordFile = writeSecret('password', password)
    return {
      ASKEE_SIGN_CERTIFICATE: file,
      ASKEE_SIGN_PASSWORD_FILE: passwordFile,
      ASKEE_SIGN_TIMESTAMP: TIMESTAMP_SERVER,
    }
  }
  const kits = join(process.env['ProgramFiles(x86)'] ?? '', 'Windows Kits/10/bin')
  const signtool = globSync('*/x64/signtool.exe', { cwd: kits }).sort().at(-1)
  if (signtool === undefined) throw new Error(`signtool is missing in ${kits}: install the Windows SDK`)
  const options = ['/f', file, '/p', password, '/fd', 'SHA256', '/tr', TIMESTAMP_SERVER, '/td', 'SHA256']
  return { ASKEE_SIGN_COMMAND: JSON.stringify([join(kits, signtool), 'sign', ...options]) }
}

function prepareMacosKeys(file: string): Record<string, string> {
  const secret = randomUUID()
  originalKeychains = run('security', 'list-keychains', '-d', 'user').match(/(?<=")\/[^"]+/g) ?? []
  run('security', 'create-keychain', '-p', secret, keychain)
  // Without options, the keychain no longer locks itself after five minutes.
  run('security', 'set-keychain-settings', keychain)
  run('security', 'unlock-keychain', '-p', secret, keychain)
  run('security', 'import', file, '-k', keychain, '-P', password, '-T', '/usr/bin/codesign')
  run('security', 'set-key-partition-list', '-S', 'apple-tool:,apple:', '-s', '-k', secret, keychain)
  run('security', 'list-keychains', '-d', 'user', '-s', keychain, ...originalKeychains)
  const identities = run('security', 'find-identity', '-v', '-p', 'codesigning', keychain)
  const identity = /([\dA-F]{40}) "Developer ID Application/.exec(identities)?.[1]
  if (identity === undefined) throw new Error('the certificate is not a valid "Developer ID Application"')
  if (!notaryKey) return { ASKEE_SIGN_IDENTITY: identity }
  const credentials = [
    '--key',
    writeSecret('notary.p8', notaryKey),
    '--key-id',
    notaryKeyId,
    '--issuer',
    notaryIssuer,
  ]
  run('xcrun', 'notarytool', 'store-credentials', 'askee', ...credentials, '--keychain', keychain)
  return { ASKEE_SIGN_IDENTITY: identity, ASKEE_NOTARY_PROFILE: 'askee', ASKEE_NOTARY_KEYCHAIN: keychain }
}

function writeSecret(name: string, content: string | Buffer): string {
  writeFileSync(join(folder, name), content, { mode: 0o600 })
  return join(folder, name)
}

/** Returns a tool's output. Its error omits the later arguments, which may be passwords. */
function run(tool: string, action: string, ...rest: readonly string[]): string {
  const { status, stdout, stderr } = spawnSync(tool, [action, ...rest], { encoding: 'utf8' })
  if (status !== 0) throw new Error(`${tool} ${action} failed: ${stderr}`)
  return stdout
}
