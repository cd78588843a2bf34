import { expect, it } from 'vitest'
import { divideIntoSquares } from '../src/squares.ts'

it.each([
  [0, 1, 0],
  [6, 1, 6],
  [400, 1, 400],
  [401, 2, 201],
  [1999, 5, 400],
  [1_000_000, 5000, 200],
])('DSH-1 divides %i tasks into squares of %i', (tasks, size, length) => {
  expect(divideIntoSquares([['open', tasks]], 400)).toMatchObject({ size, squares: { length } })
})

it('DSH-1 counts each task in the square of its position', () => {
  const runs = Object.entries({ done: 3, absent: 0, failed: 1, open: 1 })
  expect(divideIntoSquares(runs, 3).squares).toEqual([{ done: 2 }, { done: 1, failed: 1 }, { open: 1 }])
})
