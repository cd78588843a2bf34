import { ListenerSet, type NodeId, silentLogger } from '@askee/core'
import { expect, it } from 'vitest'
import { createIdentityConflictAlarms } from '../../../src/features/audit/partner-alarms.ts'

const CONFLICT = { node: 'partner' as NodeId, log: 'a', rival: 'b', began: null, reason: null, at: 0 }

/** Lists the alarms about a conflict of a partner that has no consent from this node. */
function listAlarms({ isVolunteer, isConfirmed }: { isVolunteer: boolean; isConfirmed: boolean }) {
  const components = {
    audit: { watch: { conflicts: { list: () => [CONFLICT] }, isVolunteer: () => isVolunteer } },
    markers: { isConfirmed: () => isConfirmed },
    requester: {},
    suspectedProjects: { consentsOf: () => [], hasExpired: () => false },
  }
  return createIdentityConflictAlarms(components as never).source()
}

it('BEH-7 lists no second alarm about a project whose theft the owner has confirmed', () => {
  expect(listAlarms({ isVolunteer: false, isConfirmed: true })).toEqual([])
  expect(listAlarms({ isVolunteer: true, isConfirmed: true })).toHaveLength(1)
})

it('BEH-7 advises moving the standing of a volunteer, but not of a former project', () => {
  const advises = (isVolunteer: boolean) =>
    listAlarms({ isVolunteer, isConfirmed: false })[0]?.details.join().includes('askee volunteers move')
  expect([advises(true), advises(false)]).toEqual([true, false])
})

it.each([
  { mover: 'a recovery code', isTransferred: false, expected: ['block successor'] },
  { mover: 'the researcher', isTransferred: true, expected: ['close partner'] },
])(
  'BEH-7 handles the report of a volunteer whose standing $mover has moved',
  async ({ isTransferred, expected }) => {
    const actions: string[] = []
    const opened = new ListenerSet<[typeof CONFLICT]>()
    const conflicts = {
      list: () => [],
      onOpen: opened.add,
      close: (node: NodeId) => actions.push(`close ${node}`),
    }
    const admission = {
      holderOf: () => 'successor',
      isTransferred: () => isTransferred,
      standingOf: (node: NodeId) => ({ status: node === CONFLICT.node ? 'retired' : 'admitted' }),
      change: (node: NodeId) => actions.push(`block ${node}`),
      onChange: () => () => {},
    }
    const components = {
      audit: { watch: { conflicts, isVolunteer: () => true }, log: { append: async () => {} } },
      logger: silentLogger,
      requester: { admission },
      suspectedProjects: { consentsOf: () => [], hasExpired: () => false, suspend: () => {} },
    }
    await createIdentityConflictAlarms(components as never).start()
    opened.emit(CONFLICT)
    expect(actions).toEqual(expected)
  },
)
