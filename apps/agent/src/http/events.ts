import type { nodeRoutes } from '@askee/client'
import type { CampaignEvent, Requester } from '@askee/compute'
import { type Random, toHex } from '@askee/core'
import type { AuditParts } from '../features/audit/routes.ts'
import type { GovernorService } from '../features/governor/service.ts'
import { EventLog, type LoggedEvent } from './event-log.ts'
import type { Handlers } from './register-routes.ts'

/** A client that reads slower than this many bytes behind is cut off: events are news, not a journal. */
const MAX_BACKLOG_BYTES = 1024 * 1024

export interface EventRouteParts {
  readonly requester: Requester
  readonly audit: AuditParts
  readonly governorService: GovernorService
  readonly random: Random
}

/**
 * What happens to campaigns, whether this machine works, and what speaks against a log, as a server-sent event stream. It goes on
 * after the event that `Last-Event-ID`, or `after` in the address, names; when too much was missed it begins with a `gap`.
 */
export function eventsHandler(parts: EventRouteParts): Handlers<typeof nodeRoutes>['events'] {
  let begun: EventLog | undefined
  /** Kept from the first reader on: nobody else can have missed anything. */
  const begin = (): EventLog => {
    const log = new EventLog(toHex(parts.random.bytes(4)))
    // Every right result would be told of twice: it is there, and now it counts.
    parts.requester.onEvent((event) => event.type !== 'agreed' && log.add(eventView(event)))
    parts.audit.watch.onAlert((news) => log.add({ campaign: '', ...news }))
    return log
  }
  let readers = 0
  let stopState = (): void => {}

  return (request, reply) => {
    begun ??= begin()
    const log = begun
    reply.hijack()
    const { raw } = reply
    raw.writeHead(200, { 'content-type': 'text/event-stream', 'cache-control': 'no-store' })
    raw.flushHeaders()
    const send = ({ id, event }: LoggedEvent): void => {
      if (raw.writableLength > MAX_BACKLOG_BYTES) raw.destroy()
      else raw.write(`id: ${id}\ndata: ${JSON.stringify({ id, ...event })}\n\n`)
    }
    const last = request.headers['last-event-id'] ?? request.query.after
    if (typeof last === 'string') {
      const missed = log.after(last)
      if (missed === undefined) raw.write('data: {"type":"gap","campaign":""}\n\n')
      for (const logged of missed ?? []) send(logged)
    }
    // Nobody looks at the state every second for nobody.
    if (readers++ === 0) {
      stopState = parts.governorService.onState((state) => log.add({ type: 'state', campaign: '', ...state }))
    }
    const end = log.onEvent(send)
    raw.on('close', () => {
      end()
      if (--readers === 0) stopState()
    })
    return reply
  }
}

function eventView(event: CampaignEvent): object {
  if (event.type !== 'accused') return event
  const { node, task, lease, offence } = event.accusation
  return { type: event.type, campaign: event.campaign, node, task, lease, offence }
}
