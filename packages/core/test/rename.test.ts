import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Worker } from 'node:worker_threads'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { renameWithRetry, renameWithRetrySync, toFileError } from '../src/index.ts'

/** Opens a file without sharing (libuv's `UV_FS_O_EXLOCK`), and closes it shortly after a message. */
const SCANNER = `
  const { parentPort, workerData } = process.getBuiltinModule('node:worker_threads')
  const { openSync, closeSync } = process.getBuiltinModule('node:fs')
  const file = openSync(workerData, 0x10000000)
  parentPort.once('message', () => setTimeout(closeSync, 300, file))
  parentPort.postMessage('locked')`
/** Only Windows locks open files. `npm run test:platform -- windows` runs these tests under Wine. */
const hasNoLocks = process.platform !== 'win32'

let folder: string
const at = (name: string): string => join(folder, name)

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'askee-rename-'))
  for (const name of ['source', 'target']) writeFileSync(at(name), name)
})
afterEach(() => rmSync(folder, { recursive: true }))

async function lock(name: string): Promise<Worker> {
  const scanner = new Worker(SCANNER, { eval: true, execArgv: [], workerData: at(name) })
  await once(scanner, 'message')
  return scanner
}

describe.each([
  ['renameWithRetry', renameWithRetry],
  ['renameWithRetrySync', async (from: string, to: string) => renameWithRetrySync(from, to)],
])('%s', (_name, rename) => {
  it.for(['source', 'target'])('CLI-1 waits for a briefly locked %s', async (name, { skip }) => {
    skip(hasNoLocks, 'only for Windows')
    const scanner = await lock(name)
    expect(() => renameSync(at('source'), at('target'))).toThrow(/EBUSY|EPERM/)
    scanner.postMessage('release')
    await rename(at('source'), at('target'))
    expect(readFileSync(at('target'), 'utf8')).toBe('source')
  })

  it('CLI-1 does not wait for errors that no lock causes', { timeout: 9000 }, async () => {
    await expect(rename(at('missing'), at('target'))).rejects.toMatchObject({ code: 'ENOENT' })
    mkdirSync(at('folder'))
    await expect(rename(at('source'), at('folder'))).rejects.toThrow(/EISDIR|EPERM/)
  })
})

it('CLI-1 gives up on a lasting lock, names the cause and loses neither file', async ({ skip }) => {
  skip(hasNoLocks, 'only for Windows')
  const scanner = await lock('target')
  let failure: unknown
  try {
    renameWithRetrySync(at('source'), at('target'))
  } catch (error) {
    failure = error
  }
  await scanner.terminate()
  expect(toFileError(failure)?.message).toContain('target: another program has it open')
  for (const name of ['source', 'target']) expect(readFileSync(at(name), 'utf8')).toBe(name)
})
