import { mkdir, open, readdir, unlink } from 'node:fs/promises'
import { join } from 'node:path'
import { fileErrorReason, toFileError } from '@askee/core'
import { decodeText } from '@askee/core/text'
import type { Identity, OwnerRootWithShares } from '@askee/keys'
import type { Command } from 'commander'
import { usageError } from '../../exit.ts'
import { printNote } from '../../terminal/output.ts'
import type { ClientOptions } from '../client.ts'
import { readFileArgument } from '../files.ts'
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
  return command.requiredOption(
    '--share <file>',
    'a share, as written by create or typed from paper; repeat for each share needed',
    collectOptionValues,
  )
}

/**
 * Reconstructs the owner root from share files, and returns the nodes' signed adoptions in those files too.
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

/** The contents of a file that holds one secret share of an owner root. */
export interface ShareFile {
  /** The secret share as text, either generated or typed in from a paper copy. */
  readonly share: string
  /** The signed statements by which nodes adopted the owner root. They are not secret. */
  readonly adoptions: readonly Uint8Array[]
}

/** The size limit of a share file, far above any valid one. */
const MAX_BYTES = 65_536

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
void the nodes that adopted it. Keep each share with a different person or in a different place. On paper, the line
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

/** Reads a share file. Accepts both the format that `writeShareFiles` writes and a file that contains nothing but the share. */
export async function readShareFile(path: string): Promise<ShareFile> {
  const text = await readShortText(path, 'is not a share')
  const share = /^share[ \t]+(.+)$/im.exec(text)?.[1]
  return { share: share ?? text, adoptions: adoptionsIn(text) }
}

/** Reads the nodes' signed adoptions of the owner root from a file, one on each line. */
export async function readRootAdoptions(path: string): Promise<Uint8Array[]> {
  return adoptionsIn(await readShortText(path, 'holds no adoption'))
}

export async function readShortText(path: string, refusal: string): Promise<string> {
  const bytes = await readFileArgument(path)
  if (bytes.byteLength > MAX_BYTES) throw usageError(`${path} ${refusal}: it has ${bytes.byteLength} bytes`)
  return decodeText(bytes)
}

function adoptionsIn(text: string): Uint8Array[] {
  return [...text.matchAll(/^adoption[ \t]+([A-Za-z0-9+/=]+)[ \t]*\r?$/gim)].map(
    ([, base64]) => new Uint8Array(Buffer.from(base64 as string, 'base64')),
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
