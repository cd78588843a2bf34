import { systemClock } from '@askee/core'
import { expect, it } from 'vitest'
import { Contributions, contributionsSchema } from '../src/contributions.ts'

it('PER-8 a restored computer inherits credit, but does not count the time of its leases as CPU time', () => {
  const contributions = new Contributions(systemClock, { read: () => undefined, write: () => {} })
  contributions.setInherited('lab', { tasks: 8, taskTime: 25_000, credit: '40' })
  const own = { worked: new Map([['lab', 600]]), credit: new Map([['lab', 2n]]) }
  expect(contributions.addInherited(own)).toEqual({ worked: own.worked, credit: new Map([['lab', 42n]]) })
})

it('DSK-10 counts a task once if it is computed again, also after a restart', () => {
  let stored: unknown = []
  const open = () =>
    new Contributions(systemClock, {
      read: () => contributionsSchema.parse(stored),
      write: (value) => (stored = value),
    })
  const first = open()
  for (const task of [0, 1, 1]) first.addTask('lab', 'a', task, 'Map reefs')
  first.save()
  const second = open()
  for (const task of [1, 2]) second.addTask('lab', 'a', task, 'Map reefs')
  expect(second.get('lab')).toMatchObject({ tasks: 3, jobs: [{ contributed: 3 }] })
})
