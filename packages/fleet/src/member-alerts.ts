import type { AuditSink, NodeId } from '@askee/core'
import { type NodeContext, openStateFile } from '@askee/data-directory'
import { type SecureMessaging, signAlert } from '@askee/keys'
import { z } from 'zod'
import { type FleetAlert, verifyFleetAlert } from './documents.ts'

const stateSchema = z.object({
  service: z.string(),
  applied: z.object({ action: z.enum(['enter', 'leave']), at: z.number(), reason: z.string() }).nullable(),
  /** The sequence number of the local alert by which the fleet last put this node into paranoid mode. */
  sequence: z.number().nullable(),
})

export interface MemberAlertComponents {
  readonly audit: AuditSink
  readonly messaging: Pick<SecureMessaging, 'mode' | 'lastAlert' | 'nextAlert' | 'alert'>
}

/** A machine's side of its fleet's alerts. `service` is the ID of the fleet's key. */
interface MemberAlerts {
  applied(service: string): FleetAlert | null
  /**
   * Applies an alert once, unless a later one was applied. It never ends a paranoid mode that the machine's user entered.
   * @throws AskeeError `signature/*`, `codec/*`, `agent/not-written`
   */
  apply(service: string, bytes: Uint8Array): Promise<void>
  departures(service: string): string[]
}

export function openMemberAlerts(
  base: NodeContext,
  { audit, messaging }: MemberAlertComponents,
): MemberAlerts {
  const { secrets, clock } = base
  const file = openStateFile(base, 'fleet-alert', stateSchema)
  let stored = file.read()
  const stateOf = (service: string): z.output<typeof stateSchema> =>
    stored !== 'damaged' && stored?.service === service ? stored : { service, applied: null, sequence: null }
  const update = (service: string, change: Partial<z.output<typeof stateSchema>>): void => {
    const next = { ...stateOf(service), ...change }
    file.write(next)
    stored = next
  }

  return {
    applied: (service) => stateOf(service).applied,
    async apply(service, bytes) {
      const alert = verifyFleetAlert(bytes, service as NodeId)
      const { action, reason } = alert
      const before = stateOf(service)
      if (alert.at <= (before.applied?.at ?? 0)) return
      const mustSwitch =
        action === 'enter' ? messaging.mode() === 'normal' : before.sequence === messaging.lastAlert()
      if (mustSwitch) {
        const local = {
          action,
          reason,
          node: secrets.node.id,
          sequence: messaging.nextAlert(),
          at: clock.now(),
        }
        // Stored first, so that after a crash the mode still counts as the fleet's.
        if (action === 'enter') update(service, { sequence: local.sequence })
        await messaging.alert(signAlert(secrets.owner, local))
      }
      await audit.append({
        action: 'fleet.alert',
        subject: 'system',
        outcome: 'done',
        content: { fleet: service, ...alert },
      })
      update(service, { applied: alert })
    },
    departures(service) {
      const isOrdered = stateOf(service).applied?.action === 'enter'
      if (isOrdered === (messaging.mode() === 'paranoid')) return []
      return [
        isOrdered
          ? 'Somebody ended paranoid mode during the alert. The next alert restores it.'
          : 'Somebody put it into paranoid mode. At the computer: askee keys paranoid leave --reason TEXT',
      ]
    },
  }
}
