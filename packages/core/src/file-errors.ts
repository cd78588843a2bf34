import { AskeeError } from './errors.ts'

/** Maps Node and SQLite error codes to the suffix of a `file/*` code and a message for the user. */
const FILE_ERRORS: readonly [codes: RegExp, kind: string, text: string][] = [
  [/^(ENOSPC|SQLITE_FULL)$/, 'disk-full', 'the disk is full. Free some space and try again'],
  [/^file\/disk-full$/, 'disk-full', 'the disk is full or nearly full. Free some space and try again'],
  [/^EDQUOT$/, 'disk-full', 'your disk quota is used up. Free some space and try again'],
  [/^(EACCES|EPERM|SQLITE_PERM)$/, 'no-permission', 'this user has no permission for it'],
  [/^EBUSY$/, 'in-use', 'another program has it open. Close it there and try again'],
  [/^EPERM_RENAME$/, 'no-permission', 'another program has it open, or this user has no permission for it'],
  [/^(EROFS|SQLITE_READONLY.*)$/, 'read-only', 'it is read-only'],
  [/^ENOENT$/, 'missing', 'this path or its parent folder does not exist'],
  [/^ENOTDIR$/, 'not-a-folder', 'this path, or a part of it, is a file where a folder is needed'],
  [/^EISDIR$/, 'is-a-folder', 'this is a folder, not a file'],
  [/^EEXIST$/, 'exists', 'something is there already, and was left as it is'],
  [/^ENAMETOOLONG$/, 'name-too-long', 'the name is too long for this disk'],
  [/^(EMFILE|ENFILE)$/, 'too-many-open', 'too many files are open. Close some programs, or raise ulimit -n'],
  [/^(EIO|SQLITE_IOERR.*)$/, 'disk-error', 'the disk reports an error. Check the disk and its connection'],
  [/^SQLITE_CANTOPEN.*$/, 'cannot-open', 'it cannot be opened. Check that this user may read and write it'],
]

/**
 * Converts a file system or SQLite error into one that names the file, the cause and the remedy.
 * @param path the file, if the error does not name it
 * @returns a `file/*` error. Returns undefined if `error` is not recognized, or if the message must name a file and none is
 *   known.
 */
export function toFileError(error: unknown, path?: string): AskeeError | undefined {
  if (error instanceof AskeeError) return undefined
  const { path: named, dest } = (error ?? {}) as { path?: unknown; dest?: unknown }
  const where = path ?? dest ?? named
  const found = classify(error)
  if (found === undefined) return undefined
  const [, kind, text] = found
  if (typeof where === 'string') {
    return new AskeeError(`file/${kind}`, `${where}: ${text}.`, { path: where }, { cause: error })
  }
  // These remedies do not depend on the file.
  return kind.startsWith('disk-') || kind === 'too-many-open'
    ? new AskeeError(`file/${kind}`, `${text}.`, {}, { cause: error })
    : undefined
}

/**
 * Whether a write failed, or was refused, for lack of disk space rather than because of a storage limit. Released requesters
 * blame a volunteer for a code that they do not know, so a block store reports this as `blocks/full` with `{ disk: true }`.
 */
export function isDiskFull(error: unknown): boolean {
  if (!(error instanceof AskeeError)) return classify(error)?.[1] === 'disk-full'
  if (error.code === 'blocks/full') return (error.details as { disk?: unknown }).disk === true
  return error.code === 'file/disk-full' || isDiskFull(error.cause)
}

/** Returns the cause of a file error, or else the system's error code, for a message that already names the file. */
export function fileErrorReason(error: unknown): string {
  return classify(error)?.[2] ?? String((error as { code?: unknown } | undefined)?.code ?? error)
}

function classify(error: unknown): (typeof FILE_ERRORS)[number] | undefined {
  const { code, syscall, path } = (error ?? {}) as { code?: unknown; syscall?: unknown; path?: unknown }
  const target =
    NOT_FOUND.test(String(code)) && typeof path === 'string' ? findMissingLinkTarget(path) : undefined
  if (target !== undefined)
    return [
      NOT_FOUND,
      'missing',
      `a symbolic link leads to ${target}, which does not exist. Mount its disk, or correct the link`,
    ]
  const meaning = CODES_BY_CALL[`${syscall} ${code}`] ?? String(code)
  return FILE_ERRORS.find(([codes]) => codes.test(meaning))
}

/** Codes whose meaning depends on the call that failed. */
const CODES_BY_CALL: Readonly<Record<string, string>> = {
  // Node's recursive mkdir reports different codes than the system call.
  'mkdir EEXIST': 'ENOTDIR',
  'mkdir ENOENT': 'EROFS',
  // Windows reports an open target as a lack of permission.
  'rename EPERM': 'EPERM_RENAME',
}

/** Returns the target of a dangling symbolic link in `path`, if there is one. */
function findMissingLinkTarget(path: string): string | undefined {
  // Not imported, because browser bundles include this file.
  const fs = globalThis.process?.getBuiltinModule?.('node:fs')
  for (
    let part = path;
    part !== '' && fs?.existsSync(part) === false;
    part = part.replace(/[/\\]?[^/\\]*$/, '')
  ) {
    try {
      return fs.readlinkSync(part)
    } catch {
      // This part is missing, so the link may be a parent.
    }
  }
  return undefined
}

const NOT_FOUND = /^(ENOENT|ENOTDIR)$/
