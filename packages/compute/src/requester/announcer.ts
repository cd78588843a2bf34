import { type Clock, errorText, type Logger, type Mesh, type Milliseconds, type Timers } from '@askee/core'
import { baseOf, isPast, type SignedManifest } from '../protocol/manifest.ts'
import { FEATURED_CAMPAIGN_TOPIC, topicOf } from '../protocol/topic.ts'

export interface AnnouncerComponents {
  readonly mesh: Mesh
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
}

export interface AnnouncerInit {
  /** Shortest and longest time between two announcements of one campaign. */
  readonly first: Milliseconds
  readonly longest: Milliseconds
}

/** An announcement that goes on until it is ended. */
export interface Announcement {
  /** Starts over with short intervals. */
  hurry(): void
  /** Whether volunteers are wanted; hurries when they begin to be. */
  want(volunteers: 'more' | 'no-more'): void
  /** A node connected, perhaps one that slept: hurries when volunteers are wanted. */
  joined(): void
  end(): void
}

/** A third of the time since the start lies between two announcements: soon at first, rarely later. */
export function announce(
  { mesh, clock, timers, logger }: AnnouncerComponents,
  { first, longest }: AnnouncerInit,
  signed: SignedManifest,
): Announcement {
  let origin = clock.monotonic()
  let cancel = (): void => {}
  let ended = false
  let wanted: 'more' | 'no-more' = 'no-more'
  const schedule = (): void => {
    const delay = Math.min(longest, Math.max(first, (clock.monotonic() - origin) / 3))
    cancel = timers.after(delay, publish)
  }
  const publish = (): void => {
    const failed = (error: unknown): void => logger.debug({ error: errorText(error) }, 'not announced')
    const base = baseOf(signed)
    if (base !== signed) mesh.publish(FEATURED_CAMPAIGN_TOPIC, signed.bytes).catch(failed)
    if (base === signed || !isPast(base.manifest, clock.now())) {
      mesh.publish(topicOf(base.manifest), base.bytes).catch(failed)
    }
    if (!ended) schedule()
  }
  const hurry = (): void => {
    if (ended) return
    const now = clock.monotonic()
    if (now - origin < 3 * first) return
    origin = now
    cancel()
    schedule()
  }
  publish()
  return {
    hurry,
    want(volunteers) {
      if (volunteers === 'more' && wanted === 'no-more') hurry()
      wanted = volunteers
    },
    joined() {
      if (wanted === 'more') hurry()
    },
    end() {
      ended = true
      cancel()
    },
  }
}
