import { readFile, stat } from 'node:fs/promises'
import { dirname, resolve } from 'node:path'
import { AskeeError, errorCode, fileErrorReason, shellQuote } from '@askee/core'
import { decodeFirstLine } from '@askee/keys'

const MAX_SECRET_FILE_BYTES = 2048
/** Matches control characters other than tab, which suggest that a file is UTF-32, or UTF-16 without a byte order mark. */
const CONTROL_CHARACTER = /[^\P{Cc}\t]/u
/** Error text that tells the user to keep the original passphrase file, because existing keys may need its exact bytes. */
const KEEP_FILE_ADVICE =
  'Keep it unchanged, because keys that were locked with it open only with it, and write a new file in UTF-8. To switch such keys to the new file: askee keys passphrase --passphrase-file OLD --new-passphrase-file NEW'

/** The files of {@link retainSecretFile}, by absolute path. */
const retained = new Map<string, Buffer>()

/** Keeps a file's content in memory, for a process that is about to lose the right to read it. @throws AskeeError `agent/secret-file` */
export async function retainSecretFile(path: string): Promise<void> {
  retained.set(resolve(path), await readPrivateFile(path))
}

/**
 * Reads a passphrase or PIN from the first line of a file. The file must be UTF-8 or UTF-16, and readable only by its owner.
 * @throws AskeeError `agent/secret-file` if the file is not such a file, or if the line contains control characters
 */
export async function readSecretFile(path: string): Promise<string> {
  const line = decodeFirstLine(await readPrivateFile(path))
  if (line !== undefined && !CONTROL_CHARACTER.test(line)) return line
  const problem =
    line === undefined
      ? 'is not text in UTF-8 or UTF-16, so some of its characters cannot be read'
      : 'has control characters, so it is probably UTF-32, or UTF-16 without a byte order mark'
  throw refusal(path, `${problem}. ${KEEP_FILE_ADVICE}`)
}

/**
 * Reads a passphrase from a file and calls `unlock` with it. If the passphrase is wrong, decodes the file the way earlier
 * versions of Askee did and tries again. Those versions kept the byte order mark and replaced all bytes that are not valid
 * UTF-8.
 * @param unlock must throw `keys/wrong-passphrase`, and change nothing, if the passphrase is wrong
 * @param onLegacy receives a warning if only the old way of decoding gives the right passphrase
 * @throws AskeeError `agent/secret-file`, and whatever `unlock` throws
 */
export async function unlockWithPassphraseFile<T>(
  path: string,
  unlock: (passphrase: string) => Promise<T>,
  onLegacy: (warning: string) => void,
): Promise<T> {
  const bytes = await readPrivateFile(path)
  const line = decodeFirstLine(bytes)
  const [legacy = ''] = bytes.toString('utf8').split(/\r?\n/)
  // The last one is for a file that was saved again without its byte order mark.
  const candidates = new Set(line === undefined ? [legacy] : [line, legacy, `\ufeff${line}`])
  let firstError: unknown
  for (const candidate of candidates) {
    try {
      const result = await unlock(candidate)
      if (candidate !== line || CONTROL_CHARACTER.test(line)) onLegacy(legacyWarning(path, candidate))
      return result
    } catch (error) {
      const code = errorCode(error)
      const isWrong = code === 'keys/wrong-passphrase' || (code === 'keys/passphrase-size' && firstError)
      if (!isWrong) throw error
      firstError ??= error
    }
  }
  if (line !== undefined && /^\p{ASCII}*$/u.test(line)) throw firstError
  const hint =
    line === undefined
      ? `${path} is not text in UTF-8 or UTF-16. Keep it unchanged, and try a copy in UTF-8`
      : `if an earlier version locked these keys with a file in another encoding, such as Windows-1252, try a copy of ${path} in that original encoding`
  throw new AskeeError('keys/wrong-passphrase', `this is not the passphrase: ${hint}`, { path })
}

function legacyWarning(path: string, passphrase: string): string {
  return passphrase.includes('\ufffd')
    ? `an earlier version dropped the characters of ${path} that are not UTF-8, so other passphrases may open these keys too.`
    : `an earlier version took the byte order mark, encoding or line ending of ${path} for part of the passphrase.`
}

/** @throws AskeeError `agent/secret-file` if the file is missing, too large, or readable by other users */
export async function readPrivateFile(path: string): Promise<Buffer> {
  const content = retained.get(resolve(path))
  if (content !== undefined) return Buffer.from(content)
  try {
    const found = await stat(path)
    if (!found.isFile()) throw refusal(path, 'is not a file')
    const { size, mode } = found
    if (size > MAX_SECRET_FILE_BYTES) throw refusal(path, `is larger than ${MAX_SECRET_FILE_BYTES} bytes`)
    // systemd grants a service access to its credential by an ACL, which `stat` shows as a group permission.
    const others = dirname(path) === process.env.CREDENTIALS_DIRECTORY ? 0o007 : 0o077
    if (process.platform !== 'win32' && (mode & others) !== 0) {
      throw refusal(path, `can be read by others. Make it private: chmod 600 ${shellQuote(path)}`)
    }
    return await readFile(path)
  } catch (cause) {
    if (cause instanceof AskeeError) throw cause
    throw refusal(path, `cannot be read: ${fileErrorReason(cause)}`, cause)
  }
}

function refusal(path: string, why: string, cause?: unknown): AskeeError {
  return new AskeeError('agent/secret-file', `${path} ${why}`, { path }, { cause })
}
