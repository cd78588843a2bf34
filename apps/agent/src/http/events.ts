import type { nodeRoutes } from '@askee/client'
import { type Milliseconds, type Timers, toHex } from '@askee/core'
import type { CampaignEvent } from '@askee/requester'
import type { Uses } from './components.ts'
import { EventLog, type LoggedEvent } from './event-log.ts'
import type { RouteHandlers } from './register-routes.ts'

/** A client with more unsent bytes than this is disconnected. One step of a campaign can emit an event for each of its slots. */
const MAX_BACKLOG_BYTES = 32 * 1024 * 1024
const SAMPLE_PERIOD: Milliseconds = 1000
/** The events whose number grows with the tasks and volunteers of a campaign. */
const SAMPLED_TYPES: ReadonlySet<unknown> = new Set<CampaignEvent['type']>([
  'offer',
  'assigned',
  'committed',
  'accepted',
  'undecidable',
  'lease-lost',
])

/**
 * Streams campaign events, work state changes and audit alerts as server-sent events. A client that reconnects names its last
 * event in `Last-Event-ID` or `after`, and receives the events that it missed. If some of those are no longer buffered, the
 * stream starts with a `gap` event instead.
 */
export function createEventsHandler(
  components: Uses<'audit' | 'governorService' | 'practice' | 'requester'>,
): RouteHandlers<typeof nodeRoutes>['events'] {
  let eventLog: EventLog | undefined
  /** Creates the event log when the first client subscribes. No client can resume from earlier events. */
  const startLog = (): EventLog => {
    const log = new EventLog(toHex(components.random.bytes(4)))
    // `agreed` is skipped because it would report each correct result a second time.
    components.requester.onEvent(
      (event) => event.type !== 'agreed' && event.type !== 'reopened' && log.add(eventView(event)),
    )
    components.audit.watch.onAlert((alert) => log.add({ campaign: '', ...alert }))
    // The tray and the window fetch again after this event.
    components.practice.onChange(() =>
      log.add({ type: 'state', campaign: '', ...components.governorService.state() }),
    )
    return log
  }
  let readers = 0
  let stopState = (): void => {}

  return (request, reply) => {
    const { after, tasks } = request.query
    eventLog ??= startLog()
    const log = eventLog
    reply.hijack()
    const { raw } = reply
    raw.writeHead(200, { 'content-type': 'text/event-stream', 'cache-control': 'no-store' })
    raw.flushHeaders()
    const send = ({ id, event }: LoggedEvent): void => {
      if (raw.writableLength > MAX_BACKLOG_BYTES) raw.destroy()
      else raw.write(`id: ${id}\ndata: ${JSON.stringify({ id, ...event })}\n\n`)
    }
    const last = request.headers['last-event-id'] ?? after
    if (typeof last === 'string') {
      const missed = log.after(last)
      if (missed === undefined) raw.write('data: {"type":"gap","campaign":""}\n\n')
      for (const logged of missed ?? []) send(logged)
    }
    // The state is polled only while there are subscribers.
    if (readers++ === 0) {
      stopState = components.governorService.onState((state) =>
        log.add({ type: 'state', campaign: '', ...state }),
      )
    }
    const sampler = tasks === 'sampled' ? sampleTaskEvents(components.timers, send) : undefined
    const end = log.onEvent(sampler?.add ?? send)
    raw.on('close', () => {
      end()
      sampler?.stop()
      if (--readers === 0) stopState()
    })
    return reply
  }
}

/** Passes on at most one event about a task or volunteer in each period, and every other event at once. The order is kept. */
export function sampleTaskEvents(
  timers: Pick<Timers, 'after'>,
  send: (logged: LoggedEvent) => void,
): { add(logged: LoggedEvent): void; stop(): void } {
  let latest: LoggedEvent | undefined
  let cancel: (() => void) | undefined
  const sendLatest = (): void => {
    cancel = latest && timers.after(SAMPLE_PERIOD, sendLatest)
    if (latest !== undefined) send(latest)
    latest = undefined
  }
  return {
    add(logged) {
      const isSampled = 'type' in logged.event && SAMPLED_TYPES.has(logged.event.type)
      latest = isSampled ? logged : undefined
      if (!isSampled) send(logged)
      else if (cancel === undefined) sendLatest()
    },
    stop: () => cancel?.(),
  }
}

function eventView(event: CampaignEvent): object {
  if (event.type !== 'accused') return event
  const { node, task, lease, offence } = event.accusation
  return { type: event.type, campaign: event.campaign, node, task, lease, offence }
}
