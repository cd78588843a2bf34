import type { PageProfile } from '@askee/agent/invitation-page'
import type { ControlClient } from '@askee/client'
import { errorCode } from '@askee/core'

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
