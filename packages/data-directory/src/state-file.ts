import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { AskeeError, type Digest, decode, digestOf, encode, fileErrorReason, orUndefined } from '@askee/core'
import {
  createFileCipher,
  readIfReadable,
  readSecondCopy,
  refreshSecondCopy,
  writeDurably,
  writeSecondCopy,
} from '@askee/store'
import type { z } from 'zod'
import type { NodeContext } from './context.ts'
import { STATE_FILES, type StateFileName } from './file-classes.ts'

const MAX_BYTES = 4 * 1024 * 1024
/** A write to these does not show that the owner has set a lost setting again. */
const WRITTEN_UNASKED: readonly StateFileName[] = ['invitations', 'standby']
/** The digest that a repair records for a lost file. It then still reads as damaged, but is not reported again. */
export const LOST_STATE_DIGEST: Digest = digestOf(new Uint8Array(0))

/** A small persistent value in an encrypted file, which each write replaces whole. */
export interface StateFile<T> {
  /** Returns undefined if nothing was written yet, and `damaged` if the last written value is lost. Damage is reported. */
  read(): T | undefined | 'damaged'
  /** Writes the value durably before it returns. @throws AskeeError `agent/not-written` */
  write(value: T): void
}

/**
 * Opens the state file called `name`. The encryption authenticates the name, so one state file cannot be swapped for another.
 *
 * Unless the file is replaceable, a write stores a second copy, then the digest in the generations file, and then the file.
 * At any time one of the two matches the digest, which also reveals a deletion or a rollback.
 */
export function openStateFile<S extends z.ZodType>(
  { paths, secrets, random, logger }: Pick<NodeContext, 'paths' | 'secrets' | 'random' | 'logger'>,
  name: StateFileName,
  schema: S,
): StateFile<z.output<S>> {
  const path = join(paths.remembered, `${name}.sealed`)
  const { damage, sealing } = secrets
  const { generations } = sealing
  const cipher = createFileCipher(random, sealing.key, 'remembered')
  const { class: fileClass, fallback } = STATE_FILES[name]
  const hasCopy = fileClass !== 'replaceable'
  /** Exists from before a digest is recorded until the file is replaced, so that a crash in between is not reported as damage. */
  const temporary = `${path}.tmp`
  let isLost = false
  /** The newest contents, while only the second copy has them. */
  let unwritten: Uint8Array | undefined

  const replaceFile = (bytes: Uint8Array): void => {
    if (hasCopy) unwritten = bytes
    if (isLost) damage.setAside(path)
    isLost = false
    writeDurably(path, bytes)
    unwritten = undefined
  }

  const parse = (bytes: Uint8Array | undefined) => {
    const expected = generations.stateDigest(name)
    if (bytes === undefined || (expected !== undefined && digestOf(bytes) !== expected)) return undefined
    return orUndefined(() => ({ bytes, value: decode(cipher.open(name, bytes), schema, MAX_BYTES) }))
  }
  const reportLoss = (): void => {
    logger.warn({ path }, 'a file cannot be read')
    if (fallback === 'stop-work') damage.add(path, 'work-stopped')
    else damage.add(path, fallback === 'turn-off' ? 'turned-off' : 'rebuilt', ['all'])
    // Other files stay until their next write, so that a restart does not take them for files that were never written.
    if (!hasCopy) orUndefined(() => damage.setAside(path))
  }
  return {
    read() {
      const found = parse(readIfReadable(path))
      const intact = found ?? (hasCopy ? parse(readSecondCopy(path)) : undefined)
      if (intact === undefined) {
        if (!existsSync(path) && generations.stateDigest(name) === undefined) return undefined
        if (!isLost && generations.stateDigest(name) !== LOST_STATE_DIGEST) reportLoss()
        isLost = true
        return 'damaged'
      }
      // The value is known, so a full disk must not fail the read.
      orUndefined(() => {
        if (found === undefined) {
          isLost = !existsSync(temporary)
          if (isLost) damage.add(path, 'restored')
          replaceFile(intact.bytes)
        }
        if (!hasCopy) return
        refreshSecondCopy(path, intact.bytes)
        generations.recordStateDigest(name, digestOf(intact.bytes))
      })
      return intact.value
    },
    write(value) {
      try {
        const bytes = cipher.seal(name, encode(value))
        if (hasCopy) {
          if (unwritten !== undefined) replaceFile(unwritten)
          writeSecondCopy(path, bytes)
          orUndefined(() => writeFileSync(temporary, '', { mode: 0o600, flag: 'wx' }))
          generations.recordStateDigest(name, digestOf(bytes))
        }
        const isSetAgain = isLost && !WRITTEN_UNASKED.includes(name)
        replaceFile(bytes)
        if (isSetAgain)
          damage.remove(({ file, outcome }) => file === damage.fileOf(path) && outcome === 'turned-off')
      } catch (cause) {
        const text = `The change is in effect, but ${path} could not be written, so a restart of the agent would undo it: ${fileErrorReason(cause)}.`
        throw new AskeeError('agent/not-written', text, { path }, { cause })
      }
    },
  }
}
