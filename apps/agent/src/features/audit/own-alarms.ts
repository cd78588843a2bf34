import { adviceFor } from '@askee/audit'
import type { AlarmAnswer } from '@askee/client'
import type { Uses } from '../../http/components.ts'
import type { AlarmSource } from '../alarms/sources.ts'
import { acceptAuditState } from './acceptance.ts'

/**
 * The alarm about this node's own log or identity. After the answer `real` it stays open, and so the node stays stopped,
 * because the identity key cannot be replaced.
 */
export function createOwnAuditAlarms(components: Uses<'audit' | 'consents' | 'nodeKeys'>): AlarmSource {
  const { audit, nodeKeys, identity } = components

  async function answer(given: AlarmAnswer): Promise<void> {
    if (given === 'false') return void (await acceptAuditState(components, 'the alarm was answered as false'))
    audit.watch.health.confirmCopy()
    await nodeKeys.emergency('the owner confirmed that the keys were stolen')
  }

  return () => {
    const all = audit.watch.health.alarms()
    const copies = all.filter(({ code }) => code === 'audit/copied')
    const shown = copies.length > 0 ? copies : all
    const [first] = shown
    if (first === undefined) return []
    const details = [...new Set(shown.map(({ code, text }) => `${code}: ${text}.`)), adviceFor(first.code)]
    return [
      {
        kind: copies.length > 0 ? 'own-identity' : 'audit',
        node: identity.id,
        at: first.at,
        details,
        answer,
      },
    ]
  }
}
