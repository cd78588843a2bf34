import { expect, it, onTestFinished, vi } from 'vitest'
import { spawnDetached } from '../src/spawn-detached.ts'

const NULL_DEVICE = 9
const { descriptors, spawn } = vi.hoisted(() => ({ descriptors: ['3'], spawn: vi.fn() }))

// Node opens no inheritable descriptor, so the test imitates those of Chromium.
vi.mock('node:child_process', () => ({ spawn }))
vi.mock('node:fs', () => ({
  readdirSync: () => [...descriptors],
  readFileSync: () => 'flags:\t02\n',
  openSync: () => NULL_DEVICE,
  closeSync: () => undefined,
}))

it('DSK-4 starts a process again if it may have inherited a socket that was opened meanwhile', () => {
  const { platform } = process
  Object.defineProperty(process, 'platform', { value: 'linux' })
  onTestFinished(() => void Object.defineProperty(process, 'platform', { value: platform }))
  const [first, second] = [1, 2].map((pid) => ({ pid, unref: vi.fn(), kill: vi.fn() }))
  spawn.mockImplementationOnce(() => {
    descriptors.push('4')
    return first
  })
  spawn.mockReturnValueOnce(second)

  expect(spawnDetached('agent', [])).toBe(second)
  expect(first?.kill).toHaveBeenCalledWith('SIGKILL')
  expect(second?.kill).not.toHaveBeenCalled()
  expect(spawn.mock.lastCall?.[2].stdio.slice(3)).toEqual([NULL_DEVICE, NULL_DEVICE])
})
