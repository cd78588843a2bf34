import { AskeeError } from '@askee/core'
import { expect, it } from 'vitest'
import type { ConsentCheckedOperationsComponents } from '../src/execution/consent-guard.ts'
import { ConsentCheckedOperations } from '../src/execution/gated-work.ts'

/** The public methods that need no consent, because they only release resources. */
const UNGATED = ['constructor', 'discard', 'ended']
const OPERATIONS = Object.getOwnPropertyNames(ConsentCheckedOperations.prototype).filter(
  (name) => !UNGATED.includes(name),
)

it.each(OPERATIONS)(
  'CON-1 ConsentCheckedOperations.%s throws without a consent, and has no side effects',
  async (name) => {
    const used: PropertyKey[] = []
    const component = new Proxy({}, { get: (_, method) => () => used.push(method) })
    const refuse = () => {
      throw new AskeeError('consent/revoked', 'the consent has ended')
    }
    const components = new Proxy(
      { consents: { check: refuse }, requesterReputation: () => 0 },
      { get: (own, key) => Reflect.get(own, key) ?? component },
    )
    const gated = new ConsentCheckedOperations(components as unknown as ConsentCheckedOperationsComponents)
    const permit = { consent: 'ended', manifest: { resources: { memoryBytes: 1, wallTime: 1 } } }
    const call = async () => Reflect.get(gated, name).call(gated, permit, null, new Uint8Array(), {})
    await expect(call()).rejects.toMatchObject({ code: 'consent/revoked' })
    expect(used).toEqual([])
  },
)
