import { AskeeError, fileErrorReason } from '@askee/core'

export interface UsageDetails {
  /** Distinguishes the mistakes for which the control API has a code of its own. */
  readonly reason?: 'which-invitation' | 'which-kind' | 'limit' | 'too-many-inputs'
}

/** An error in a job's options or files, which its user can correct. The code is part of the command line's JSON output. */
export function usageError(message: string, reason?: UsageDetails['reason']): AskeeError {
  return new AskeeError('cli/usage', message, reason && { reason })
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
