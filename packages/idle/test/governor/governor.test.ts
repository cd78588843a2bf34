import { VirtualTime } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import { createGovernor, type UserOverride } from '../../src/governor/index.ts'

function setup(write: (override: UserOverride | null) => void = () => {}) {
  const clock = new VirtualTime()
  const admitted: string[] = []
  let kept: UserOverride | null = null
  const memory = {
    read: () => kept,
    write: (override: UserOverride | null) => {
      write(override)
      kept = override
    },
  }
  const open = () => createGovernor({ clock, memory, admit: (work) => void admitted.push(work) })
  return { clock, admitted, open }
}

describe('the governor', () => {
  it('GOV-4 restores a pause after a restart, before any task may start', async () => {
    const { clock, admitted, open } = setup()
    open().pause(clock.now() + 1000)
    const again = open()
    expect(admitted).toEqual(['all', 'nothing', 'nothing'])
    expect(again.verdict().state).toBe('paused')
    await clock.advance(1000)
    expect(again.verdict().state).toBe('waiting')
    expect(admitted.at(-1)).toBe('all')
    expect(open().verdict().reasons).toMatchObject([{ code: 'work/none' }])
  })

  it('GOV-4 stops work even if the pause cannot be stored', () => {
    const { admitted, open } = setup(() => {
      throw new Error('no space left')
    })
    const governor = open()
    const told: string[] = []
    governor.onChange(() => told.push('changed'))
    expect(() => governor.pause(null)).toThrow('no space left')
    expect([admitted.at(-1), told, governor.verdict().state]).toEqual(['nothing', ['changed'], 'paused'])
  })

  it('GOV-4 resumes work when a pause expires, even if the change cannot be stored', async () => {
    let isFull = false
    const { clock, admitted, open } = setup(() => {
      if (isFull) throw new Error('no space left')
    })
    const governor = open()
    governor.pause(clock.now() + 1000)
    isFull = true
    await clock.advance(1000)
    expect(governor.verdict().state).toBe('waiting')
    expect(admitted.at(-1)).toBe('all')
    expect(open().verdict().state).toBe('waiting')
  })
})
