import { mkdtempSync, rmSync, writeFileSync, writeSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { findAgentProcess } from '@askee/client'
import { expect, it, onTestFinished, vi } from 'vitest'
import { announcePresence } from '../src/background/presence.ts'

vi.mock('node:fs', async (original) => {
  const fs = await original<typeof import('node:fs')>()
  return { ...fs, writeSync: vi.fn(fs.writeSync) }
})

it('CLI-3 a command never finds the record of a running agent empty, which would mean that it has stopped', () => {
  const data = mkdtempSync(join(tmpdir(), 'askee-presence-'))
  onTestFinished(() => rmSync(data, { recursive: true }))
  writeFileSync(join(data, 'lock'), '')
  const announce = announcePresence({ data }, 'agent')
  const write = vi.mocked(writeSync).getMockImplementation() as typeof writeSync
  const seen: unknown[] = []
  vi.mocked(writeSync).mockImplementation((...args) => {
    seen.push(findAgentProcess(data)?.state)
    return write(...args)
  })
  announce('running')
  announce('stopping')
  expect([...seen, findAgentProcess(data)?.state]).toEqual(['starting', 'running', 'stopping'])
})
