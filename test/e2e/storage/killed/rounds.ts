import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { toHex } from '@askee/core'
import { leafHash } from '../../../../packages/audit/src/index.ts'
import { runAndKillAfterLines } from '../../../../packages/store/test/support/kill-rounds.ts'
import { readStoreContents } from '../../../../packages/store/test/support/whole-store.ts'
import { openStoreAndLog } from './store-and-log.ts'

export interface WriterKillResults {
  rows: number
  acts: number
  /** Number of log checkpoints that the writers signed. After each kill, the audit log must be consistent with all of them. */
  notes: number
  /** Acknowledged writes that are missing or changed, and log verification errors. */
  readonly wrong: string[]
}

/** Number of kills before switching to a new store, because verifying the log gets slower as it grows. */
const ROUNDS_A_STORE = 50

/**
 * Kills a writer with SIGKILL `rounds` times. After each kill every acknowledged write must be present and the log must
 * verify.
 *
 * @param program the bundled writer
 */
export async function killWriters(
  folder: string,
  program: string,
  rounds: number,
  random: () => number,
): Promise<WriterKillResults> {
  const killed: WriterKillResults = { rows: 0, acts: 0, notes: 0, wrong: [] }
  for (let done = 0; done < rounds; done += ROUNDS_A_STORE) {
    const directory = join(folder, `store-${done}`)
    mkdirSync(directory, { recursive: true })
    await killOneStore(directory, program, Math.min(ROUNDS_A_STORE, rounds - done), random, killed)
  }
  return killed
}

async function killOneStore(
  directory: string,
  program: string,
  rounds: number,
  random: () => number,
  killed: WriterKillResults,
): Promise<void> {
  const device = `${directory}.device`
  const written = new Set<string>()
  const acts = new Map<number, string>()
  const notes: string[] = []
  let next = 1
  for (let round = 0; round < rounds; round++) {
    // Every fourth writer is killed while it opens the store.
    const lines = round % 4 === 3 ? 1 : 2 + Math.floor(random() * 60)
    for (const line of await runAndKillAfterLines(
      program,
      [directory, device, `${next}`],
      lines,
      random() * 15,
    )) {
      const [kind, what = '', leaf = ''] = line.split(' ')
      if (kind === 'row' || kind === 'field') written.add(line)
      else if (kind === 'act') acts.set(Number(what), leaf)
      else if (kind === 'note') notes.push(Buffer.from(what, 'base64').toString())
    }
    const { store, log, verify, close } = await openStoreAndLog(directory, device)
    try {
      const { rows, fields } = (await readStoreContents(store, [])) as {
        rows: { x: number }[]
        fields: [string, string][]
      }
      const found = new Set([...rows.map(({ x }) => `row ${x}`), ...fields.map(([name]) => `field ${name}`)])
      killed.wrong.push(...[...written].filter((line) => !found.has(line)).map((line) => `${line} is lost`))
      for (const [index, leaf] of acts) {
        const stands = index < log.size() ? toHex(leafHash(log.prove(index).entry)) : 'nothing'
        if (stands !== leaf) killed.wrong.push(`act ${index} is ${stands}, not ${leaf}`)
      }
      const { found: findings, findings: first, entries } = await verify(notes)
      if (findings > 0) killed.wrong.push(`${findings} findings: ${JSON.stringify(first[0])}`)
      if (entries < acts.size) killed.wrong.push(`${entries} entries, ${acts.size} acts`)
      next = Math.max(0, ...rows.map(({ x }) => x), ...fields.map(([name]) => Number(name))) + 1
    } finally {
      close()
    }
  }
  killed.rows += written.size
  killed.acts += acts.size
  killed.notes += notes.length
}
