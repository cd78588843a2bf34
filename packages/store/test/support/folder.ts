import { existsSync, mkdtempSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { errorCode } from '@askee/core'
import { afterAll } from 'vitest'

/** Creates a temporary folder that is removed after the test file. */
export function createTestFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'askee-store-'))
  afterAll(() => removeFolder(folder))
  return folder
}

/** Reading a block updates its file's time in the background. Windows cannot remove the folder until that has ended. */
export function removeFolder(folder: string): Promise<void> {
  return rm(folder, { recursive: true, force: true, maxRetries: 10 })
}

/** Runs `body` and returns its Askee error code, a description of any other error, or undefined if it succeeds. */
export function thrownErrorCode(body: () => unknown): string | undefined {
  try {
    body()
    return undefined
  } catch (error) {
    return errorCode(error) ?? `not named: ${error}`
  }
}

/** The concatenated contents of all files under a folder. */
export function readAllFileBytes(path: string): Buffer {
  if (!existsSync(path)) return Buffer.alloc(0)
  const names = readdirSync(path, { recursive: true, withFileTypes: true })
  return Buffer.concat(
    names.filter((one) => one.isFile()).map((one) => readFileSync(join(one.parentPath, one.name))),
  )
}

/** What `du` reports for the subdirectories of a block store. */
export function allocatedBytes(directory: string): number {
  return readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .filter((name) => name !== 'key-check')
    .reduce((sum, name) => sum + statSync(join(directory, name)).blocks * 512, 0)
}
