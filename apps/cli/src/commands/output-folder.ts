import { randomUUID } from 'node:crypto'
import {
  access,
  constants,
  mkdir,
  open,
  readdir,
  readFile,
  rename,
  rm,
  stat,
  writeFile,
} from 'node:fs/promises'
import { join } from 'node:path'
import { AskeeError, hindranceText, type Milliseconds, systemClock } from '@askee/core'
import { usageError } from '../exit.ts'

/** Says whose results a folder holds. */
const MARK = '.askee-campaign'
const RESULT = /^(\d+)\.out$/
/** Of a result that a command writes, or wrote when it was ended. */
const PART = /^\.(\d+)\.out\..*part$/
/** Nobody writes a part any more that did not change for so long: results come from the agent on this machine. */
const ABANDONED: Milliseconds = 600_000

/**
 * Where the accepted outputs of one campaign go: each file whole or not there, and none of another campaign beside it. Several commands
 * may write the same results at once.
 */
export class OutputFolder {
  readonly path: string
  readonly #held: Set<number>
  /** Parts that were there before. */
  readonly #parts: readonly string[]
  #campaign: string

  private constructor(path: string, campaign: string, held: Set<number>, parts: readonly string[]) {
    this.path = path
    this.#campaign = campaign
    this.#held = held
    this.#parts = parts
  }

  /**
   * Makes the folder, or looks at what is in it.
   * @param campaign whose results may be there already; none: a new one's
   * @throws AskeeError `cli/usage` when it holds other results, or cannot be written
   */
  static async open(path: string, campaign = ''): Promise<OutputFolder> {
    const names = await mkdir(path, { recursive: true })
      .then(() => access(path, constants.W_OK | constants.X_OK))
      .then(() => readdir(path))
      .catch((error: unknown) => {
        throw usageError(`results cannot be written to ${path}: ${hindranceText(error)}`)
      })
    const held = new Set(names.flatMap((name) => RESULT.exec(name)?.[1] ?? []).map(Number))
    const owner = await ownerOf(path)
    if (held.size > 0 && (owner === '' || owner !== campaign)) {
      const whose = owner === '' ? '' : ` of campaign ${owner.slice(0, 12)}`
      throw usageError(
        `${path} holds results${whose} already (${Math.min(...held)}.out): name a new or empty folder. Nothing was sent or changed.`,
      )
    }
    const parts = names.filter((name) => PART.test(name))
    const folder = new OutputFolder(path, campaign, held, parts)
    await folder.#removeParts((index) => owner !== campaign || held.has(index))
    if (campaign !== '') await folder.belongTo(campaign)
    return folder
  }

  /** From now on it takes the results of this campaign. */
  async belongTo(campaign: string): Promise<void> {
    this.#campaign = campaign
    const part = join(this.path, `${MARK}.${randomUUID()}`)
    try {
      await writeFile(part, `${campaign}\n`)
      // Another command never finds it empty.
      await rename(part, join(this.path, MARK))
    } catch (cause) {
      await rm(part, { force: true }).catch(() => undefined)
      throw this.#failure(MARK, hindranceText(cause))
    }
  }

  /** Whether the result was written before, by a command that was ended. */
  has(index: number): boolean {
    return this.#held.has(index)
  }

  /** @throws AskeeError `cli/output` naming the file, which is then not there */
  async write(index: number, pieces: Iterable<Uint8Array> | AsyncIterable<Uint8Array>): Promise<void> {
    const name = `${index}.out`
    const path = join(this.path, name)
    const part = join(this.path, `.${name}.${randomUUID()}.part`)
    try {
      const file = await open(part, 'w')
      try {
        await file.writeFile(pieces)
        await file.datasync()
      } finally {
        await file.close()
      }
      if ((await ownerOf(this.path)) !== this.#campaign)
        throw this.#failure(name, 'another campaign now uses the folder')
      await rename(part, path).catch((error: unknown) =>
        // Another command wrote the same result, and removed this part.
        access(path).catch(() => {
          throw error
        }),
      )
    } catch (cause) {
      await rm(part, { force: true }).catch(() => undefined)
      throw cause instanceof AskeeError ? cause : this.#failure(name, hindranceText(cause))
    }
    this.#held.add(index)
    await this.#removeParts((one) => one === index)
  }

  /** Only abandoned ones, and of results that nobody has to write any more: a command that is still running may have made them. */
  async #removeParts(isOver: (index: number) => boolean): Promise<void> {
    for (const name of this.#parts) {
      const part = join(this.path, name)
      if (isOver(Number(PART.exec(name)?.[1])) || (await isAbandoned(part)))
        await rm(part, { force: true }).catch(() => undefined)
    }
  }

  #failure(name: string, why: string): AskeeError {
    return new AskeeError('cli/output', `${join(this.path, name)} was not written: ${why}`)
  }
}

async function isAbandoned(part: string): Promise<boolean> {
  const changed = await stat(part).catch(() => undefined)
  return changed !== undefined && systemClock.now() - changed.mtimeMs > ABANDONED
}

async function ownerOf(path: string): Promise<string> {
  return (await readFile(join(path, MARK), 'utf8').catch(() => '')).trim()
}
