import type { Phrase } from '@askee/client'
import { AskeeError, fileErrorReason } from '@askee/core'
import { withFlags } from './phrase.ts'

export interface UsageDetails {
  /** Distinguishes the mistakes for which the control API has a code of its own. */
  readonly reason?: 'which-invitation' | 'which-kind' | 'limit' | 'too-many-inputs'
  /** The message as data, if it names options that Python has too. */
  readonly phrase?: Phrase
}

/** An error in a job's options or files, which its user can correct. The code is part of the command line's JSON output. */
export function usageError(message: string | Phrase, reason?: UsageDetails['reason']): AskeeError {
  const details = { ...(reason && { reason }), ...(typeof message !== 'string' && { phrase: message }) }
  return new AskeeError('cli/usage', withFlags(message), details)
}

/** A usage error for which the Python package documents a code of its own. */
export function usageErrorWithCode(pythonCode: string, message: string): AskeeError {
  return new AskeeError('cli/usage', message, { pythonCode })
}

export function createUnreadableFileError(path: string, error: unknown): AskeeError {
  const { code } = error as NodeJS.ErrnoException
  const unreadable = (why: string): AskeeError => usageError(`cannot read ${path}: ${why}`)
  if (code === 'EISDIR') return unreadable('it is a directory')
  if (code !== 'ENOENT') return unreadable(fileErrorReason(error))
  // Node decodes arguments as UTF-8, so a name in another encoding matches no file.
  return unreadable(
    path.includes('\u{fffd}') ? 'its name is not in UTF-8. Rename it' : 'there is no such file',
  )
}
