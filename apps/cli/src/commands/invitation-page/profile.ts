import type { PageProfile } from '@askee/agent/invitation-page'
import type { ControlClient } from '@askee/client'

export async function loadProfile(
  client: Pick<ControlClient, 'ownProject' | 'projectPicture'>,
): Promise<PageProfile | undefined> {
  const { profile, signedProfile: signed } = await client.ownProject()
  if (profile === null || signed === null) return undefined
  const picture = profile.picture === null ? undefined : await client.projectPicture(profile.picture)
  return { signed, about: profile.about, picture: picture?.dataUrl }
}
