import { fromUtf8, type NodeId, silentLogger, utf8 } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import type { Identity } from '@askee/keys'
import { JOURNAL_MIGRATIONS, openDatabase } from '@askee/store'
import { describe, expect, it } from 'vitest'
import { AdmissionRegistry } from '../src/admission/registry.ts'

const [STOLEN, NEW, THIEF, LATER] = ['stolen', 'new', 'thief', 'later'] as [NodeId, NodeId, NodeId, NodeId]

/** A project that has approved the computer STOLEN, whose disk holds the personality `p`. */
function createProject() {
  const admission = new AdmissionRegistry(
    {
      clock: new VirtualTime(),
      logger: silentLogger,
      identity: { id: 'project' } as Identity,
      verifyPersonality: (bytes) => [JSON.parse(fromUtf8(bytes)), undefined],
    },
    'any-invitation',
    () => [],
  )
  admission.open(openDatabase(':memory:', JOURNAL_MIGRATIONS))
  admission.setPolicy({ mode: 'approved' })
  admission.change(STOLEN, { decision: 'approved', label: 'laptop' })
  let since = 0
  const claim = (node: NodeId, personality: string) => ({
    personality: personality as NodeId,
    since: ++since,
    node,
  })
  const status = (node: NodeId) => admission.standingOf(node).status
  const apply = (node: NodeId, personality: string) => {
    admission.apply(node, {
      ...{ v: 3, name: null, certificate: null, instance: 'first', isStopped: false, invitations: [] },
      personality: utf8(JSON.stringify(claim(node, personality))),
    })
    return status(node)
  }
  apply(STOLEN, 'p')
  return { admission, apply, claim, status }
}

describe('a standing that the researcher moves after a theft', () => {
  it('BEH-7 leaves its block behind, and no longer follows the code on the stolen disk', () => {
    const { admission, apply, status } = createProject()
    admission.change(STOLEN, { decision: 'blocked' })
    admission.transfer(STOLEN, NEW)
    expect([apply(NEW, 'q'), apply(STOLEN, 'p'), apply(THIEF, 'p')]).toEqual([
      'admitted',
      'retired',
      'waiting',
    ])
    expect(admission.members().find(({ node }) => node === NEW)?.label).toBe('laptop')
    expect([apply(LATER, 'q'), status(NEW)]).toEqual(['admitted', 'retired'])
  })

  it('BEH-7 is distinguished from one that a recovery code moved, and is not promised to move back', () => {
    const { admission, apply } = createProject()
    const block = () => admission.change(STOLEN, { decision: 'blocked' })
    apply(THIEF, 'p')
    expect(admission.isTransferred(STOLEN)).toBe(false)
    expect(block).toThrow(/It moves back/)
    admission.transfer(STOLEN, NEW)
    expect([STOLEN, THIEF, NEW].map((node) => admission.isTransferred(node))).toEqual([true, true, false])
    expect(block).toThrow(/you moved its membership to new$/)
  })

  it('BEH-7 is taken from a thief who has replaced the code and moved on', () => {
    const { admission, apply, claim, status } = createProject()
    admission.replacePersonality(claim(STOLEN, 'p'), claim(STOLEN, 't'))
    expect(apply(THIEF, 't')).toBe('admitted')
    admission.transfer(STOLEN, NEW)
    expect([apply(THIEF, 't'), apply(LATER, 't'), status(NEW)]).toEqual(['retired', 'waiting', 'admitted'])
  })

  it('BEH-7 stays even if the owner restores the stolen code afterwards', () => {
    const { admission, apply, status } = createProject()
    admission.transfer(STOLEN, NEW)
    apply(NEW, 'p')
    expect([apply(THIEF, 'p'), status(NEW)]).toEqual(['waiting', 'admitted'])
  })

  it('BEH-7 goes neither to the stolen identity nor to one that has it through the stolen code', () => {
    const { admission, apply } = createProject()
    apply(NEW, 'p')
    for (const node of [STOLEN, NEW])
      expect(() => admission.transfer(STOLEN, node)).toThrow(
        expect.objectContaining({ code: 'admission/not-moved' }),
      )
  })
})
