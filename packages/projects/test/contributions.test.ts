import { systemClock } from '@askee/core'
import { expect, it } from 'vitest'
import { Contributions } from '../src/contributions.ts'

it('PER-8 a restored computer inherits credit, but does not count the time of its leases as CPU time', () => {
  const contributions = new Contributions(systemClock, { read: () => undefined, write: () => {} })
  contributions.setInherited('lab', { tasks: 8, taskTime: 25_000, credit: '40' })
  const own = { worked: new Map([['lab', 600]]), credit: new Map([['lab', 2n]]) }
  expect(contributions.addInherited(own)).toEqual({ worked: own.worked, credit: new Map([['lab', 42n]]) })
})
