/** Keeps root from leaving files in a user's data directory that the user cannot open. */
import {
  accessSync,
  closeSync,
  constants,
  existsSync,
  lstatSync,
  openSync,
  readdirSync,
  realpathSync,
  statSync,
} from 'node:fs'
import { userInfo } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { AskeeError, orUndefined, shellQuote } from '@askee/core'
import { escapeTerminalText, printNote } from '../terminal/output.ts'
import { findPrivateState, reopenPrivateState } from './private-state.ts'

/** The variables that configure an agent's proxy and trusted certificates. */
export const NETWORK_VARIABLES = /^(?:HTTPS_PROXY|NO_PROXY|NODE_EXTRA_CA_CERTS|SSL_CERT_FILE|SSL_CERT_DIR)$/i
/** The options that name a passphrase or a PIN. */
const SECRET_OPTION = /^(?:passphrase|newPassphrase|devicePassphrase|pin)File$/
const PROXY = /^https_proxy$/i
/** The folders whose entries are checked too. The others may hold very many. */
const SMALL_FOLDERS = ['keys', 'keys/secrets', 'remembered', 'server']
/** An agent works even if it cannot open these. */
const INESSENTIAL = /^(?:alone|lock-host|repair-\w+|set-aside|updates|agent\.log.*|agent-process\.json)$/
/** The variables of root that still apply when it acts as the owner. */
const KEPT_VARIABLES = [
  /^(?:PATH|LANG|LC_\w+|TZ|TERM|NO_COLOR|CI|DISPLAY|WAYLAND_DISPLAY|XAUTHORITY|CREDENTIALS_DIRECTORY)$/,
  /^(?:ASKEE_\w+|npm_lifecycle_\w+)$/,
  NETWORK_VARIABLES,
]

interface Owner {
  readonly uid: number
  readonly gid: number
  /** False if root may be meant to own the data, as in a container whose new volume belongs to the host's user. */
  readonly isCertain: boolean
}

/**
 * Prepares a command that writes into a data directory. If root runs it on another user's data, this process becomes that
 * user for good.
 * @param options the command's options; the owner must be able to read the files that they name
 * @throws AskeeError `agent/foreign-directory` if root cannot act as the owner, or has locked the owner out before
 */
export async function actAsOwner(data: string, options: object = {}): Promise<void> {
  const obstacle = tryToActAsOwner(data, options)
  if (obstacle !== undefined)
    assertNotRootForOtherUser(data, `Root cannot act as that user, because ${obstacle}.`)
  await assertNotLockedOut(data)
}

/**
 * Like {@link actAsOwner}, for a command that leaves no agent running. It also works on the data of a systemd unit, whose owner
 * can read neither the enclosing folder nor the passphrase. The command may start again, so call this before reading any input.
 */
export async function maintainAsOwner(data: string, options: object = {}): Promise<void> {
  await actAsOwner(data, await prepareMaintenance(data, options))
}

/**
 * Like {@link maintainAsOwner}, for a command that root may also run as itself.
 * @throws AskeeError `agent/foreign-directory` if root would have to follow another user's link
 */
export async function tryToMaintainAsOwner(data: string, options: object = {}): Promise<void> {
  const obstacle = tryToActAsOwner(data, await prepareMaintenance(data, options))
  if (obstacle === undefined || !existsSync(data)) return
  const link = readdirSync(data, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isSymbolicLink())
    .map(({ parentPath, name }) => join(parentPath, name))
    .find((path) => lstatSync(path).uid !== 0)
  if (link === undefined) return
  const reason = `Root does not follow the link ${escapeTerminalText(link)}, and cannot act as that user, because ${obstacle}.`
  assertNotRootForOtherUser(data, reason)
}

/** Opens the data to its owner, and reads root's own secret files. Returns the options whose files the owner must read. */
async function prepareMaintenance(data: string, options: object): Promise<object> {
  if (findOtherOwner(data) === undefined) return options
  reopenPrivateState(data)
  const { retainSecretFile } = await import('@askee/agent')
  const entries = Object.entries(options)
  const secrets = entries.filter(([key, path]) => SECRET_OPTION.test(key) && path && isControlledByRoot(path))
  for (const [, path] of secrets) await retainSecretFile(path)
  return Object.fromEntries(entries.filter((entry) => !secrets.includes(entry)))
}

/** Whether a file and all folders and links that lead to it are root's, so that no user has chosen the file. */
function isControlledByRoot(file: string): boolean {
  const isRoots = (path: string): boolean =>
    lstatSync(path).uid === 0 && (dirname(path) === path || isRoots(dirname(path)))
  return orUndefined(() => isRoots(resolve(file)) && isRoots(realpathSync(file))) === true
}

/** Like {@link actAsOwner}, but keeps a proxy's login, because the owner cannot read the environment of a process that was root's. */
export async function runAsOwner(data: string, options: object): Promise<void> {
  const proxies = Object.entries(process.env).filter(([name]) => PROXY.test(name))
  for (const [name] of proxies) delete process.env[name]
  await actAsOwner(data, options)
  Object.assign(process.env, Object.fromEntries(proxies))
}

/** Returns why root has remained root, if the data is another user's. */
function tryToActAsOwner(data: string, options: object): string | undefined {
  const owner = findOtherOwner(data)
  if (owner === undefined) return undefined
  const files = Object.entries(options).flatMap(([key, value]) =>
    /File$|^tls/.test(key) ? [`${value}`] : [],
  )
  const needed = [nearestExisting(data), process.execPath, process.argv[1] ?? '', ...files].filter(existsSync)
  const user = orUndefined(() => withEffectiveUser(owner.uid, () => userInfo()))
  const gid = user?.gid ?? owner.gid
  const groups = process.getgroups?.() ?? []
  try {
    if (user === undefined) process.setgroups?.([gid])
    // Node's types lack this function.
    else
      (process as unknown as { initgroups(user: string, gid: number): void }).initgroups(user.username, gid)
    const closed = withEffectiveUser(owner.uid, () => needed.find((path) => !canOpen(path)))
    if (closed !== undefined) {
      process.setgroups?.(groups)
      return `that user cannot read ${closed}`
    }
  } catch {
    orUndefined(() => process.setgroups?.(groups))
    return 'this system does not let it change its user'
  }
  process.setgid?.(gid)
  process.setuid?.(owner.uid)
  const name = user?.username ?? String(owner.uid)
  printNote(`Acting as the user ${name}, the owner of ${data}`)
  replaceEnvironment(name, user?.homedir ?? '/')
  return undefined
}

/** Removes root's variables, because the owner can read the environment of an agent that this process starts. */
function replaceEnvironment(user: string, home: string): void {
  for (const [name, value = ''] of Object.entries(process.env)) {
    const hasLogin = PROXY.test(name) && value.includes('@')
    if (hasLogin) printNote(`warning: ${name} is not used, because that user could read its password`)
    if (hasLogin || !KEPT_VARIABLES.some((pattern) => pattern.test(name))) delete process.env[name]
  }
  Object.assign(process.env, { HOME: home, USER: user, LOGNAME: user })
}

/** @throws AskeeError `agent/foreign-directory` if this process is root's, and the data is another user's */
export function assertNotRootForOtherUser(data: string, reason: string): void {
  const owner = findOtherOwner(data)
  if (owner?.isCertain !== true) return
  const remedy =
    findPrivateState(data) === undefined
      ? `Run the command as that user, with: sudo -u '#${owner.uid}'`
      : 'That user reaches the folder only in its systemd unit. Start the unit, or use systemd-run with the same User, DynamicUser and StateDirectory.'
  const text = `${data} belongs to another user, who could not open files that root writes. ${reason}\nNothing was changed. ${remedy}`
  throw new AskeeError('agent/foreign-directory', text, { path: data })
}

/** For root, returns the other user to whom the data belongs, or will belong. */
export function findOtherOwner(data: string): Owner | undefined {
  if (process.geteuid?.() !== 0) return undefined
  // The keys decide, because root's own data may be in a volume of another user.
  const keys = orUndefined(() => lstatSync(join(data, 'keys')))
  const folder = orUndefined(() => statSync(nearestExisting(data)))
  const { uid = 0, gid = 0 } = keys ?? folder ?? {}
  if (uid === 0) return undefined
  const isCertain = keys !== undefined || process.env.SUDO_UID === String(uid)
  // A new directory in a folder that others can read, such as a checkout in CI, is root's own.
  const isPrivate = ((folder?.mode ?? 0) & 0o007) === 0
  return isCertain || isPrivate || existsSync(data) ? { uid, gid, isCertain } : undefined
}

/** @throws AskeeError `agent/foreign-directory`, with the remedy, if root has left files that this user cannot open */
export async function assertNotLockedOut(data: string): Promise<void> {
  if ((process.geteuid?.() ?? 0) === 0) return
  const refuse = (problem: string): AskeeError => {
    const user = orUndefined(() => userInfo().username) ?? String(process.geteuid?.())
    const remedy = `sudo chown -R ${shellQuote(user)} ${shellQuote(realpathSync(data))}`
    return new AskeeError('agent/foreign-directory', `${problem} ${remedy}`, { path: data })
  }
  if (isClosedByRoot(data) && (statSync(data).mode & 0o40777) === 0o40700)
    throw refuse(
      `${data} belongs to another user, root. Use a data directory of your own.\nIf Askee created this one under sudo, stop that agent and take it over:`,
    )
  const closed = ['', ...SMALL_FOLDERS]
    .flatMap(
      (folder) => orUndefined(() => readdirSync(join(data, folder)).map((name) => join(folder, name))) ?? [],
    )
    .filter((path) => !INESSENTIAL.test(path) && isClosedByRoot(join(data, path)))
  if (closed.length === 0) return
  const { isAgentFile } = await import('@askee/agent')
  const [first, ...others] = closed.filter((path) => isAgentFile(path.split('/')[0] ?? ''))
  if (first === undefined) return
  const files = others.length === 0 ? `${first} belongs` : `${first} and ${others.length} more belong`
  throw refuse(
    `In ${data}, ${files} to root, probably because Askee was run with sudo.\nStop any agent that root runs there, and take the files back:`,
  )
}

function isClosedByRoot(path: string): boolean {
  if (orUndefined(() => statSync(path).uid) !== 0) return false
  // The agent replaces small files instead of changing them.
  const isChanged = statSync(path).isDirectory() || /(?:\.db(?:-\w+)?|lock|\.sock)$/.test(path)
  try {
    accessSync(path, constants.R_OK | (isChanged ? constants.W_OK : 0))
    return false
  } catch {
    return true
  }
}

function withEffectiveUser<T>(uid: number, action: () => T): T {
  process.seteuid?.(uid)
  try {
    return action()
  } finally {
    process.seteuid?.(0)
  }
}

/** Unlike `access`, this uses the effective user. */
function canOpen(path: string): boolean {
  const descriptor = orUndefined(() => openSync(path, constants.O_RDONLY | constants.O_NONBLOCK))
  if (descriptor !== undefined) closeSync(descriptor)
  return descriptor !== undefined
}

function nearestExisting(path: string): string {
  const absolute = resolve(path)
  return existsSync(absolute) || dirname(absolute) === absolute
    ? absolute
    : nearestExisting(dirname(absolute))
}
