import { mkdir, open, readdir, unlink } from 'node:fs/promises'
import { join } from 'node:path'
import { fileErrorReason, toFileError } from '@askee/core'
import type { Identity, OwnerRootWithShares, ShareKind } from '@askee/keys'
import type { Command } from 'commander'
import { usageError } from '../../exit.ts'
import type { ClientOptions } from '../client.ts'
import { hideExcessArguments, printCopyWarnings, readSecretFile } from '../copied.ts'
import { collectOptionValues } from '../options.ts'

export interface SharesOptions {
  share: string[]
}

/** The options of a command that splits a secret into shares. */
export interface SplitOptions extends ClientOptions {
  shares: number
  threshold: number
}

export function addShareOption(command: Command): Command {
  return hideExcessArguments(command).requiredOption(
    '--share <file>',
    'a share, as written by create or typed from paper; repeat for each share needed',
    collectOptionValues,
  )
}

/**
 * Reconstructs the owner root or another key from share files, and returns the nodes' signed adoptions in those files too.
 * @throws AskeeError with a ShareErrorCode
 */
export async function recoverRootFromShares(
  options: SharesOptions,
  kind: ShareKind = 'owner-root',
): Promise<{ readonly root: Identity; readonly adoptions: readonly Uint8Array[] }> {
  const { recoverKeyFromShares } = await import('@askee/keys')
  const files = await Promise.all(options.share.map(readShareFile))
  const { root, wrong, damaged } = await recoverKeyFromShares(
    files.map(({ share }) => share),
    kind,
  )
  const warn = (problem: string) => (place: number) => ({
    text: `${options.share[place - 1]} ${problem}. The others are enough.`,
  })
  printCopyWarnings([
    ...damaged.map(warn('is mistyped, cut off or damaged')),
    ...wrong.map(warn(`is forged: it is not a share of this ${kind === 'owner-root' ? 'root' : 'key'}`)),
  ])
  return { root, adoptions: files.flatMap(({ adoptions }) => adoptions) }
}

/** The contents of a file that holds one secret share of an owner root. */
export interface ShareFile {
  /** The file's intact shares, one on each line. Empty if it has none. */
  readonly share: string
  /** The signed statements by which nodes adopted the owner root. They are not secret. */
  readonly adoptions: readonly Uint8Array[]
}

/** Matches an adoption, and the lines that may continue it. */
const ADOPTION = /(?<=^|\n) ?adoption\s([A-Za-z0-9+/=]+)((?:\n[A-Za-z0-9+/=]+(?=\n|$)){0,16})/gi
/** An adoption is longer than this, unless it was wrapped. */
const MAX_WRAPPED_LINE = 120

/** The text of each share file, with instructions for its holder. */
export function formatShareFiles(
  { root, shares }: OwnerRootWithShares,
  threshold: number,
  adoption: Uint8Array,
): string[] {
  const total = shares.length
  return shares.map(
    (share, i) => `Askee owner root, share ${i + 1} of ${total}

root ${root.id}
share ${share}

Any ${threshold} of the ${total} shares recover the root; fewer reveal nothing, and no other copy exists. Anyone with ${threshold} can
void the computers that adopted it. Keep each share with a different person or in a different place. On paper, the line
that begins with "share" is enough; the lines below are not secret, and belong to every share.

${formatAdoptionLine(adoption)}
`,
  )
}

/** Durably writes one file of mode 0600 per share, creating the folder. @throws AskeeError `cli/usage` if a file exists */
export async function writeShareFiles(folder: string, texts: readonly string[]): Promise<string[]> {
  await mkdir(folder, { recursive: true, mode: 0o700 })
  const paths: string[] = []
  for (const [i, text] of texts.entries()) {
    const path = join(folder, `share-${i + 1}-of-${texts.length}.txt`)
    await writeNewPrivateFile(path, text)
    paths.push(path)
  }
  return paths
}

/** @throws AskeeError `cli/usage` unless the folder is empty or missing */
export async function assertEmptyFolder(folder: string): Promise<void> {
  const entries = await readdir(folder).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return []
    throw usageError(`cannot read ${folder}: ${fileErrorReason(error)}`)
  })
  if (entries.length > 0) throw usageError(`${folder} is not empty; shares are never overwritten`)
}

/** Formats a node's signed adoption of the owner root as a line of a share file. */
export function formatAdoptionLine(adoption: Uint8Array): string {
  return `adoption ${Buffer.from(adoption).toString('base64')}`
}

/** Reads a file or picture with a share, as `writeShareFiles` wrote it or as somebody copied it. */
export async function readShareFile(path: string): Promise<ShareFile> {
  const { extractShares } = await import('@askee/keys')
  const text = await readSecretFile(path)
  return { share: extractShares(text).join('\n'), adoptions: await adoptionsIn(text) }
}

/** Reads the nodes' signed adoptions of the owner root from a file, one on each line. */
export async function readRootAdoptions(path: string): Promise<Uint8Array[]> {
  return adoptionsIn(await readSecretFile(path))
}

async function adoptionsIn(text: string): Promise<Uint8Array[]> {
  const { searchCopiedText } = await import('@askee/core/copied-text')
  return searchCopiedText(text, (reading) =>
    [...reading.matchAll(ADOPTION)].map(([, line = '', rest = '']) => {
      const base64 = line.length > MAX_WRAPPED_LINE ? line : line + rest
      return new Uint8Array(Buffer.from(base64, 'base64'))
    }),
  )
}

/** Durably creates a file with mode 0600, and removes it if writing fails. @throws AskeeError `cli/usage`, `file/*` */
export async function writeNewPrivateFile(path: string, content: string | Uint8Array): Promise<void> {
  const file = await open(path, 'wx', 0o600).catch((error: NodeJS.ErrnoException) => {
    const why = error.code === 'EEXIST' ? 'it already exists and is not overwritten' : fileErrorReason(error)
    throw usageError(`cannot write ${path}: ${why}`)
  })
  try {
    await file.writeFile(content)
    await file.sync()
  } catch (error) {
    // A partial backup or share could be mistaken for a complete one.
    await unlink(path)
    throw toFileError(error, path) ?? error
  } finally {
    await file.close()
  }
}
