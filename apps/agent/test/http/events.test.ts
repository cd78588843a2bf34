import { VirtualTime } from '@askee/core/testing'
import { expect, it } from 'vitest'
import { sampleTaskEvents } from '../../src/http/events.ts'

it('NET-7 a sampled stream has the latest task event of each second and every other event, in order', async () => {
  const time = new VirtualTime()
  const sent: string[] = []
  const sampler = sampleTaskEvents(time, ({ id }) => sent.push(id))
  const add = (type: string, id: string): void => sampler.add({ id, event: { type } })
  for (let i = 0; i < 10_000; i++) add('assigned', `${i}`)
  await time.advance(1000)
  add('accepted', 'superseded')
  add('finished', 'end')
  await time.advance(5000)
  add('offer', 'later')
  expect(sent).toEqual(['0', '9999', 'end', 'later'])
})
