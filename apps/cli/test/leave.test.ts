import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it, vi } from 'vitest'
import { startStandbyTimeout } from '../src/commands/volunteer/leave.ts'

const folder = mkdtempSync(join(tmpdir(), 'askee-leave-'))
afterAll(() => {
  vi.useRealTimers()
  rmSync(folder, { recursive: true, force: true })
})

it('CON-5 REC-1 askee leave waits only a limited time to learn whether the standby has taken over', () => {
  vi.useFakeTimers()
  const unsure = join(folder, 'unsure')
  const notes: string[] = []
  const { signal, end } = startStandbyTimeout(unsure, 'A standby is appointed.', (text) => notes.push(text))
  // A start that is slow for another reason is not aborted.
  vi.advanceTimersByTime(3_600_000)
  expect([notes, signal.aborted]).toEqual([[], false])

  writeFileSync(unsure, '')
  vi.advanceTimersByTime(9 * 60_000)
  expect(notes).toEqual([expect.stringMatching(/^A standby is appointed\.\n.* 10 minutes/)])
  expect(signal.aborted).toBe(false)
  vi.advanceTimersByTime(61_000)
  expect(signal.reason).toMatchObject({ code: 'agent/waits' })
  expect(notes).toHaveLength(1)
  end()
})
