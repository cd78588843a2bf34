import { signBeacon } from '@askee/compute-protocol/admission'
import type { SignedManifest } from '@askee/compute-protocol/manifest'
import { CAMPAIGN_TOPIC_V2, topicForManifest } from '@askee/compute-protocol/topic'
import { errorText, type Milliseconds } from '@askee/core'
import type { RequesterComponents } from '../components.ts'
import type { ResolvedRequesterInit } from '../init.ts'

/** Each volunteer lengthens the minimum interval by this much, because every announcement reaches all of them. */
const INTERVAL_PER_NODE: Milliseconds = 60

export interface Announcer {
  /** Resets the interval between announcements to its minimum. */
  hurry(): void
  /** Sets whether the campaign needs more volunteers. When that need begins, the announcement interval drops to its minimum. */
  setNeedsVolunteers(isNeeded: boolean): void
  /** Called when a peer connects. If volunteers are needed, the announcement interval drops to its minimum. */
  joined(): void
  end(): void
}

/**
 * Announces a campaign repeatedly, at growing intervals. Each interval is a third of the time that has passed since the
 * announcements began or were last reset. The interval is clamped between `announceFirst`, or more in a large pool, and
 * `announceLongest`. While the campaign is private, a beacon takes the place of its manifest.
 */
export function startAnnouncingCampaign(
  { mesh, identity, clock, timers, random, logger }: RequesterComponents,
  { announceFirst, announceLongest: longest }: ResolvedRequesterInit,
  manifest: SignedManifest,
  poolSize: () => number,
  isPrivate: () => boolean = () => false,
): Announcer {
  let origin = clock.monotonic()
  let cancel = (): void => {}
  let ended = false
  let needsVolunteers = false
  const shortest = (): Milliseconds => Math.max(announceFirst, poolSize() * INTERVAL_PER_NODE)
  const schedule = (): void => {
    const delay = Math.min(longest, Math.max(shortest(), (clock.monotonic() - origin) / 3))
    cancel = timers.after(delay, publish)
  }
  const publish = (): void => {
    const failed = (error: unknown): void => logger.debug({ error: errorText(error) }, 'not announced')
    const signed = isPrivate() ? signBeacon(identity, random, clock.now()) : manifest
    mesh
      .publish(signed.base ? CAMPAIGN_TOPIC_V2 : topicForManifest(signed.manifest), signed.bytes)
      .catch(failed)
    if (!ended) schedule()
  }
  const hurry = (): void => {
    const now = clock.monotonic()
    if (ended || now - origin < 3 * shortest()) return
    origin = now
    cancel()
    schedule()
  }
  publish()
  return {
    hurry,
    setNeedsVolunteers(isNeeded) {
      if (isNeeded && !needsVolunteers) hurry()
      needsVolunteers = isNeeded
    },
    joined() {
      if (needsVolunteers) hurry()
    },
    end() {
      ended = true
      cancel()
    },
  }
}
