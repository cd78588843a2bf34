import type { ControlClient } from '@askee/client'
import { errorCode } from '@askee/core'

/** A project's profile, as its page and its poster need it. */
export interface PageProfile {
  readonly signed: string
  readonly about: string
  /** A data URL. */
  readonly picture?: string | undefined
}

export async function loadProfile(
  client: Pick<ControlClient, 'ownProject' | 'projectPicture'>,
): Promise<PageProfile | undefined> {
  try {
    const { profile, signedProfile: signed } = await client.ownProject()
    if (profile === null || signed === null) return undefined
    const picture = profile.picture === null ? undefined : await client.projectPicture(profile.picture)
    return { signed, about: profile.about, picture: picture?.dataUrl }
  } catch (error) {
    // An older agent has no profile.
    if (errorCode(error) === 'control/not-found') return undefined
    throw error
  }
}
