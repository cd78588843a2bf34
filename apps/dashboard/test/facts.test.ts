import type { StoryEventView } from '@askee/client'
import { expect, it } from 'vitest'
import { findDenied, listVotes } from '../src/facts/measures.ts'

it('DSK-10 claims only the denials that an enforced layer provides', () => {
  expect(findDenied('process', ['duty-cycle'])).toEqual({ files: false, network: false })
  expect(findDenied('process', ['landlock'])).toEqual({ files: true, network: false })
  expect(findDenied('process', ['seccomp'])).toEqual({ files: true, network: true })
})

it('DSK-10 a task’s votes omit lost replicas, and do not tick an answer that was replaced', () => {
  const events =
    'a assigned, b assigned, b lost, c assigned, a answered, c answered, a credited, c credited, - reopened, - refereed, a accused'
      .split(', ')
      .map((step) => step.split(' '))
      .map(([node, type]) => ({ at: 0, node: node === '-' ? null : node, type }) as StoryEventView)
  expect([...listVotes(events, true)]).toEqual([
    ['a', 'other'],
    ['c', 'unused'],
    [null, 'same'],
  ])
  expect(listVotes(events.slice(0, 9), false).get('c')).toBe('same')
})
