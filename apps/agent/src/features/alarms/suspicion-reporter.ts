import { encode, errorText, type Milliseconds, type NodeId, type Startable } from '@askee/core'
import { MINUTE, SECOND } from '@askee/core/units'
import type { Uses } from '../../http/components.ts'
import { SUSPICION_PROTOCOL } from './suspicion-protocol.ts'

const REPEAT_PERIOD: Milliseconds = MINUTE
/** A project that is starting accepts connections before it handles reports. The delay doubles with each attempt. */
const FIRST_RETRY_DELAY: Milliseconds = SECOND

/**
 * Reports to a connected project that its consent is suspended because of an alarm, or that the alarm was dismissed. The
 * project and the thief have the same ID, so an answer does not prove delivery. A suspicion is therefore repeated while it
 * lasts, and its withdrawal on each connection.
 */
export function createSuspicionReporter(
  components: Uses<'consents' | 'mesh' | 'suspectedProjects'>,
): Startable {
  const { consents, mesh, suspectedProjects, timers, logger } = components
  /** The projects that have answered a withdrawal on their present connection. */
  const withdrawn = new Set<NodeId>()
  /** Cancels the next attempt for each project. */
  const retries = new Map<NodeId, () => void>()
  const stopping = new AbortController()
  const cleanup: (() => void)[] = []

  async function report(project: NodeId, retryDelay = REPEAT_PERIOD): Promise<void> {
    try {
      if (!mesh.isConnected(project) || suspectedProjects.consentsOf(project).length === 0) return
      const suspendedAt = suspectedProjects.lastSuspensionOf(project)
      if (suspendedAt === undefined) return
      const since = suspectedProjects.has(project) ? Math.floor(suspendedAt) : null
      if (since !== null) withdrawn.delete(project)
      else if (withdrawn.has(project)) return
      await mesh.request(project, SUSPICION_PROTOCOL, encode({ since }), { signal: stopping.signal })
      if (since === null) withdrawn.add(project)
    } catch (error) {
      logger.debug({ project, error: errorText(error) }, 'a suspicion could not be reported')
      if (retryDelay >= REPEAT_PERIOD || stopping.signal.aborted) return
      retries.get(project)?.()
      const retry = (): void => void report(project, 2 * retryDelay)
      retries.set(project, timers.after(retryDelay, retry))
    }
  }

  function reportAll(): void {
    for (const project of new Set(consents.list().map(({ manifest }) => manifest.requester)))
      void report(project)
  }

  return {
    async start() {
      cleanup.push(
        mesh.onPeer((peer) => {
          withdrawn.delete(peer)
          void report(peer, FIRST_RETRY_DELAY)
        }),
        suspectedProjects.onChange((project) => void report(project)),
        timers.every(REPEAT_PERIOD, reportAll),
      )
      reportAll()
    },
    async stop() {
      for (const clean of [...cleanup.splice(0), ...retries.values()]) clean()
      stopping.abort()
    },
  }
}
