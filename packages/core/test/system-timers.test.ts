import { describe, expect, it } from 'vitest'
import { systemTimers } from '../src/adapters/system.ts'

describe('system timers', () => {
  it('GOV-6 M-7 runs all one-second intervals in a single wake-up', async () => {
    let calls = 0
    let isSameTurn = false
    const ends = [
      systemTimers.every(1000, () => {
        calls++
        isSameTurn = true
        setImmediate(() => {
          isSameTurn = false
        })
      }),
    ]
    await systemTimers.sleep(300)
    const wereTogether = await new Promise<boolean>((resolve) => {
      ends.push(systemTimers.every(1000, () => resolve(isSameTurn)))
    })
    expect(wereTogether).toBe(true)
    for (const end of ends) end()
    const before = calls
    await systemTimers.sleep(1100)
    expect(calls).toBe(before)
  })

  it('GOV-6 defers an interval created by a callback to the next tick', async () => {
    let calls = 0
    let end = () => {}
    await new Promise<void>((resolve) => {
      const again = () => {
        end()
        // If the new interval ran in the same tick, this would loop forever.
        if (++calls < 5) end = systemTimers.every(1000, again)
        resolve()
      }
      end = systemTimers.every(1000, again)
    })
    end()
    expect(calls).toBe(1)
  })
})
