import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { errorCode } from '@askee/core'
import type { Executor } from '@askee/sandbox'
import { CONSENT_MIGRATIONS, lockDirectory, openDatabase } from '@askee/store'
import { afterAll, describe, expect, it } from 'vitest'
import { DEFAULT_AGENT_INIT, startAgent } from '../src/index.ts'

const dataDirectory = mkdtempSync(join(tmpdir(), 'askee-start-'))
afterAll(() => rmSync(dataDirectory, { recursive: true, force: true }))

describe('an agent that cannot start', () => {
  it('STO-2 closes what it opened before it unlocks the directory', async () => {
    writeFileSync(join(dataDirectory, 'witness.db'), Buffer.alloc(8192, 7))
    const start = startAgent({ ...DEFAULT_AGENT_INIT, dataDirectory, logLevel: 'silent' })
    expect(await start.catch((error) => errorCode(error))).toBe('store/wrong-key')
    for (const name of ['audit', 'consents']) {
      expect(existsSync(join(dataDirectory, `${name}.db`))).toBe(true)
      expect(existsSync(join(dataDirectory, `${name}.db-wal`))).toBe(false)
    }
    lockDirectory(dataDirectory)()
  })

  it('STO-2 cleans up after an aborted start, so that the next start succeeds', async () => {
    const own = mkdtempSync(join(tmpdir(), 'askee-start-told-'))
    const init = {
      ...DEFAULT_AGENT_INIT,
      dataDirectory: own,
      localDiscovery: 'off',
      logLevel: 'silent',
    } as const
    const reason = new Error('told to stop')
    await expect(startAgent(init, {}, AbortSignal.abort(reason))).rejects.toBe(reason)
    lockDirectory(own)()
    const controller = new AbortController()
    // Abort when everything is open but nothing has started.
    const executor = (made: Executor): Executor => {
      controller.abort(reason)
      return made
    }
    await expect(startAgent(init, { executor }, controller.signal)).rejects.toBe(reason)
    for (const name of ['audit', 'consents', 'witness']) {
      expect([name, existsSync(join(own, `${name}.db`))]).toEqual([name, true])
      expect([name, existsSync(join(own, `${name}.db-wal`))]).toEqual([name, false])
    }
    lockDirectory(own)()
    rmSync(own, { recursive: true })
  })

  it('STO-1 refuses an unencrypted replacement of its consents database, even if other files were deleted to hide the swap', async () => {
    const started = () =>
      startAgent({ ...DEFAULT_AGENT_INIT, dataDirectory, logLevel: 'silent' }).catch((error) =>
        errorCode(error),
      )
    const consents = join(dataDirectory, 'consents.db')
    rmSync(join(dataDirectory, 'witness.db'))
    rmSync(consents)
    openDatabase(consents, CONSENT_MIGRATIONS).close()
    // First it is recorded as encrypted, then it has no record, then it is the only file.
    expect(await started()).toBe('store/not-encrypted')
    for (const end of ['', '.copy']) rmSync(join(dataDirectory, `generations${end}`))
    expect(await started()).toBe('agent/generations-missing')
    for (const name of ['audit.db', 'consents.db']) rmSync(join(dataDirectory, name))
    expect(await started()).toBe('agent/generations-missing')
    rmSync(join(dataDirectory, 'keys'), { recursive: true })
    openDatabase(consents, CONSENT_MIGRATIONS).close()
    expect(await started()).toBe('store/not-encrypted')
  })
})
