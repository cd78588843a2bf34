import { spawn } from 'node:child_process'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { bundlePrograms } from '../../../../scripts/bundling.ts'
import { openDatabase } from '../../src/index.ts'
import { openTestStore, ROWS_TABLE_MIGRATIONS, readStoreContents } from './whole-store.ts'

/** The path of the program that the crash tests run and kill. */
export const KILL_CHILD_PATH = 'packages/store/test/support/kill-child.ts'

/** Bundles a program into `folder`. The bundle starts three times faster, which matters for hundreds of starts. */
export async function bundleProgramInto(folder: string, source: string): Promise<string> {
  const directory = join(folder, 'program')
  mkdirSync(directory, { recursive: true })
  for (const file of await bundlePrograms({ program: source })) {
    writeFileSync(join(directory, file.fileName), file.type === 'chunk' ? file.code : file.source)
  }
  return join(directory, 'program.mjs')
}

/**
 * Runs a program and kills it `delay` milliseconds after it has printed `lines` lines.
 * @returns the complete lines that it printed
 */
export function runAndKillAfterLines(
  program: string,
  args: readonly string[],
  lines: number,
  delay: number,
): Promise<string[]> {
  return new Promise((resolve) => {
    const child = spawn(process.execPath, [program, ...args], { stdio: ['ignore', 'pipe', 'inherit'] })
    let seen = ''
    let ending = false
    child.stdout.on('data', (chunk) => {
      seen += chunk
      if (ending || seen.split('\n').length <= lines) return
      ending = true
      setTimeout(() => child.kill('SIGKILL'), delay)
    })
    child.on('close', () => resolve(seen.split('\n').slice(0, -1)))
  })
}

export interface KillTestResult {
  rounds: number
  /** How many writes of rows and vault fields the child process confirmed, over all rounds. */
  acknowledged: number
  /** The number of rounds in which the child process was killed before it had finished. */
  interrupted: number
  /** Acknowledged writes that are missing or wrong. */
  lost: string[]
}

/**
 * Kills a writing process `rounds` times, and checks each time that every acknowledged write is present.
 * @param program the bundled kill-child.ts
 */
export async function runWriterKillRounds(
  folder: string,
  program: string,
  rounds: number,
  random: () => number,
): Promise<KillTestResult> {
  const directory = join(folder, 'killed')
  const device = join(folder, 'device')
  mkdirSync(directory, { recursive: true })
  const count: KillTestResult = { rounds, acknowledged: 0, interrupted: 0, lost: [] }
  const acknowledged = new Set<string>()
  let next = 1
  for (let round = 0; round < rounds; round++) {
    // Every fourth child is killed while it opens the store.
    const lines = round % 4 === 3 ? 1 : 2 + Math.floor(random() * 40)
    const args = [directory, device, `${next}`, 'write']
    for (const line of await runAndKillAfterLines(program, args, lines, random() * 15)) {
      if (/^(row|field)/.test(line)) acknowledged.add(line)
    }
    const store = await openTestStore(directory, device)
    const { rows, fields } = (await readStoreContents(store, [])) as {
      rows: { x: number }[]
      fields: [string, string][]
    }
    store.close()
    const found = new Set([
      ...rows.map(({ x }) => `row ${x}`),
      ...fields.map(([subject]) => `field ${subject}`),
    ])
    count.lost.push(...[...acknowledged].filter((line) => !found.has(line)))
    next = Math.max(0, ...rows.map(({ x }) => x), ...fields.map(([subject]) => Number(subject))) + 1
  }
  count.acknowledged = acknowledged.size
  count.interrupted = rounds
  return count
}

/**
 * Kills a process `rounds` times while it encrypts a plaintext database, and checks that all rows survive.
 * @param program the bundled kill-child.ts
 */
export async function runEncryptionKillRounds(
  folder: string,
  program: string,
  rounds: number,
  random: () => number,
): Promise<KillTestResult> {
  const count: KillTestResult = { rounds, acknowledged: 0, interrupted: 0, lost: [] }
  const ROWS = 3_000
  for (let round = 0; round < rounds; round++) {
    const directory = join(folder, 'encrypting')
    rmSync(directory, { recursive: true, force: true })
    mkdirSync(directory)
    const path = join(directory, 'plain.db')
    const plain = openDatabase(path, ROWS_TABLE_MIGRATIONS)
    const insert = plain.prepare('INSERT INTO n VALUES (?, ?)')
    plain.transaction(() => {
      for (let i = 0; i < ROWS; i++) insert.run(i, `a row in clear ${i} `.repeat(10))
    })()
    plain.close()
    const lines = await runAndKillAfterLines(program, [directory, '', '', 'encrypt'], 1, random() * 120)
    if (!lines.includes('done')) count.interrupted++
    const database = openDatabase(path, ROWS_TABLE_MIGRATIONS, {
      key: new Uint8Array(32).fill(7),
      plain: 'encrypt',
    })
    const rows = database.prepare('SELECT count(*) FROM n').pluck().get() as number
    database.close()
    count.acknowledged += ROWS
    if (rows !== ROWS) count.lost.push(`round ${round}: ${rows} of ${ROWS} rows`)
  }
  return count
}
