import type { RunningTaskHandle } from '@askee/sandbox'
import { expect, it } from 'vitest'
import { assertEngineAgrees } from '../src/sandbox/self-test.ts'

it.each([
  ['fault/module', 'tab/engine'],
  ['fault/engine', 'tab/engine'],
  ['fault/wall-time', 'fault/wall-time'],
  ['fault/host-memory', 'fault/host-memory'],
  ['fault/child-died', 'fault/child-died'],
])('WSM-1 the self-test reports %s as %s', async (code, expected) => {
  const outcome = Promise.resolve({ kind: 'fault', code, message: 'failed' })
  const execute = async () => ({ outcome, usage: async () => ({}) }) as RunningTaskHandle
  const cases = [{ name: 'module', module: '', answers: ['answer'], mayFault: false }]
  await expect(assertEngineAgrees({ execute }, cases)).rejects.toMatchObject({ code: expected })
})
