import { expect, it } from 'vitest'
import { limitDutyCycle } from '../src/duty-cycle.ts'

it('STO-3 skips periodic saves for a hundred times as long as the last one took', () => {
  let now = 0
  const saves: number[] = []
  const save = limitDutyCycle({ now: () => now, monotonic: () => now }, () => {
    saves.push(now)
    now += 500
  })
  for (now of [0, 1000, 49_999, 50_000]) save()
  expect(saves).toEqual([0, 50_000])
})
