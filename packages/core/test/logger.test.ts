import { closeSync, existsSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createLogger } from '@askee/core'
import { describe, expect, it, onTestFinished } from 'vitest'

function openForTest(path: string): number {
  const fd = openSync(path, 'w')
  onTestFinished(() => closeSync(fd))
  return fd
}

describe('the logger', () => {
  it('CLI-1 writes each entry as one JSON line with secrets redacted', () => {
    const directory = mkdtempSync(join(tmpdir(), 'askee-log-'))
    onTestFinished(() => rmSync(directory, { recursive: true }))
    const path = join(directory, 'log')
    createLogger('info', {}, openForTest(path)).info({ token: 'abc' }, 'größe')
    expect(JSON.parse(readFileSync(path, 'utf8'))).toMatchObject({ token: '[redacted]', msg: 'größe' })
  })

  it.skipIf(!existsSync('/dev/full'))('CLI-1 does not throw when the disk is full', () => {
    const logger = createLogger('info', {}, openForTest('/dev/full'))
    expect(() => logger.info({}, 'lost')).not.toThrow()
  })
})
