import type { ConsentRegistry } from '@askee/consent'
import {
  encode,
  errorCode,
  errorText,
  type Logger,
  type Mesh,
  type Milliseconds,
  type NodeId,
  type Startable,
  type Timers,
} from '@askee/core'
import { MINUTE } from '@askee/core/units'
import type { Worker } from '@askee/worker'
import { CONSENT_PERIOD_PROTOCOL } from './period-protocol.ts'

/** The interval between checks for failed reports, and for renewals by a fleet's policy. */
const CHECK_PERIOD: Milliseconds = MINUTE

/** Reports to each connected project when this computer's consent ends. A token would show it only during a job. */
export interface ConsentPeriodReporter extends Startable {
  /** Sends the periods that have changed. */
  report(): void
}

interface Components {
  readonly consents: Pick<ConsentRegistry, 'list'>
  readonly mesh: Pick<Mesh, 'onPeer' | 'request'>
  readonly worker: Pick<Worker, 'onListed'>
  readonly timers: Timers
  readonly logger: Logger
}

export function createConsentPeriodReporter(components: Components): ConsentPeriodReporter {
  const { consents, mesh, worker, timers, logger } = components
  /** The connected projects that have answered an application, each with the end that was last sent to it. */
  const sent = new Map<NodeId, number | null>()
  /** Connected projects that lack the protocol. They penalize each such request. */
  const unsupported = new Set<NodeId>()
  const stopping = new AbortController()
  const cleanup: (() => void)[] = []

  async function send(project: NodeId, since: number, until: number): Promise<void> {
    sent.set(project, until)
    try {
      const body = encode({ since: Math.floor(since), until: Math.floor(until) })
      await mesh.request(project, CONSENT_PERIOD_PROTOCOL, body, { signal: stopping.signal })
    } catch (error) {
      logger.debug({ project, error: errorText(error) }, "a consent's end could not be reported")
      if (!sent.has(project)) return
      sent.set(project, null)
      if (errorCode(error) === 'mesh/unsupported-protocol') unsupported.add(project)
    }
  }

  function report(): void {
    if (sent.size === 0) return
    const live = consents.list().filter((entry) => entry.live)
    for (const [project, entries] of Map.groupBy(live, ({ manifest }) => manifest.requester)) {
      if (!sent.has(project) || unsupported.has(project)) continue
      const [last] = entries.flatMap(({ claims }) => claims ?? []).sort((a, b) => b.expires - a.expires)
      if (last !== undefined && last.expires !== sent.get(project))
        void send(project, last.notBefore, last.expires)
    }
  }

  return {
    report,
    async start() {
      cleanup.push(
        // A project asks for a new application when it doubts the consent, so each answer is followed by a report.
        worker.onListed((project) => {
          sent.set(project, null)
          report()
        }),
        mesh.onPeer((peer, state) => {
          if (state !== 'disconnected') return
          sent.delete(peer)
          unsupported.delete(peer)
        }),
        timers.every(CHECK_PERIOD, report),
      )
    },
    async stop() {
      for (const clean of cleanup.splice(0)) clean()
      stopping.abort()
    },
  }
}
