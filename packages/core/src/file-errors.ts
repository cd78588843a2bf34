import { AskeeError } from './errors.ts'

/** What hindered, by the code of Node or SQLite: our code, and the words for people. */
const HINDRANCES: readonly [codes: RegExp, hindrance: string, text: string][] = [
  [/^(ENOSPC|SQLITE_FULL)$/, 'disk-full', 'the disk is full. Free some space and try again'],
  [/^EDQUOT$/, 'disk-full', 'your disk quota is used up. Free some space and try again'],
  [/^(EACCES|EPERM|SQLITE_PERM)$/, 'no-permission', 'this user has no permission for it'],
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
 * An error of the file system or of SQLite as people understand it: which file, what hindered, and what helps.
 * @param path the file, where the error does not name it
 * @returns an error `file/*`; undefined when `error` is none of theirs, or nobody knows the file and it matters which
 */
export function fileError(error: unknown, path?: string): AskeeError | undefined {
  if (error instanceof AskeeError) return undefined
  const { path: named, dest } = (error ?? {}) as { path?: unknown; dest?: unknown }
  const where = path ?? dest ?? named
  const found = hindranceOf(error)
  if (found === undefined) return undefined
  const [, hindrance, text] = found
  if (typeof where === 'string') {
    return new AskeeError(`file/${hindrance}`, `${where}: ${text}.`, { path: where }, { cause: error })
  }
  // Whichever file it was, the remedy is the same.
  return hindrance.startsWith('disk-') || hindrance === 'too-many-open'
    ? new AskeeError(`file/${hindrance}`, `${text}.`, {}, { cause: error })
    : undefined
}

/** What hindered alone, for a sentence that names the file itself; the system's code for what is rare. */
export function hindranceText(error: unknown): string {
  return hindranceOf(error)?.[2] ?? String((error as { code?: unknown } | undefined)?.code ?? error)
}

function hindranceOf(error: unknown): (typeof HINDRANCES)[number] | undefined {
  const { code, syscall } = (error ?? {}) as { code?: unknown; syscall?: unknown }
  // To make a folder and all above it, Node is refused with other codes than the system's.
  const made = syscall === 'mkdir' ? MKDIR[String(code)] : undefined
  return HINDRANCES.find(([codes]) => codes.test(made ?? String(code)))
}

const MKDIR: Readonly<Record<string, string>> = { EEXIST: 'ENOTDIR', ENOENT: 'EROFS' }
