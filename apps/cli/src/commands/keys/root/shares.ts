import type { Identity } from '@askee/keys'
import type { Command } from 'commander'
import { printNote } from '../../../terminal/output.ts'
import { collectOptionValues } from '../../options.ts'
import { readShareFile } from './share-files.ts'

export interface SharesOptions {
  share: string[]
}

/** Adds the repeatable option `--share FILE`. */
export function addShareOption(command: Command): Command {
  return command.requiredOption(
    '--share <file>',
    'a share, as written by create or typed from paper; repeat for each share needed',
    collectOptionValues,
  )
}

/**
 * Reconstructs the owner root from share files. The files also hold the signed statements by which nodes adopted the root, and
 * these statements are returned too.
 * @throws AskeeError with a ShareErrorCode
 */
export async function recoverRootFromShares(
  options: SharesOptions,
): Promise<{ readonly root: Identity; readonly adoptions: readonly Uint8Array[] }> {
  const { recoverKeyFromShares } = await import('@askee/keys')
  const files = await Promise.all(options.share.map(readShareFile))
  const { root, wrong } = await recoverKeyFromShares(files.map(({ share }) => share))
  for (const place of wrong) {
    printNote(`${options.share[place - 1]} is forged: it is not a share of this root. The others are enough.`)
  }
  return { root, adoptions: files.flatMap(({ adoptions }) => adoptions) }
}
