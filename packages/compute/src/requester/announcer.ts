import { type Clock, errorText, type Logger, type Mesh, type Milliseconds, type Timers } from '@askee/core'
import { baseManifestOf, isPastDeadline, type SignedManifest } from '../protocol/manifest.ts'
import { CAMPAIGN_TOPIC_V2, topicForManifest } from '../protocol/topic.ts'

export interface AnnouncerComponents {
  readonly mesh: Mesh
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
}

export interface AnnouncerInit {
  /** Minimum interval between announcements of one campaign; `longest` is the maximum. */
  readonly first: Milliseconds
  readonly longest: Milliseconds
}

export interface CampaignAnnouncementHandle {
  /** Resets the interval between announcements to its minimum. */
  hurry(): void
  /** Sets whether the campaign needs more volunteers. When that need begins, the announcement interval drops to its minimum. */
  want(volunteers: 'more' | 'no-more'): void
  /** Called when a peer connects. If volunteers are needed, the announcement interval drops to its minimum. */
  joined(): void
  end(): void
}

/**
 * Announces a campaign repeatedly, at growing intervals. Each interval is a third of the time that has passed since the
 * announcements began or were last reset. The interval is clamped between `first` and `longest`.
 */
export function startAnnouncingCampaign(
  { mesh, clock, timers, logger }: AnnouncerComponents,
  { first, longest }: AnnouncerInit,
  signed: SignedManifest,
): CampaignAnnouncementHandle {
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
    const base = baseManifestOf(signed)
    if (base !== signed) mesh.publish(CAMPAIGN_TOPIC_V2, signed.bytes).catch(failed)
    if (base === signed || !isPastDeadline(base.manifest, clock.now())) {
      mesh.publish(topicForManifest(base.manifest), base.bytes).catch(failed)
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
