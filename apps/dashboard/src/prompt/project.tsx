import type { ControlClient } from '@askee/client'
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { getControlClient } from '../agent/connection.ts'
import { Headline } from '../components/basics.tsx'

type Profile = Awaited<ReturnType<ControlClient['invitationProfile']>>

export interface ProjectFace {
  readonly about?: string | undefined
  readonly website?: string | null | undefined
  /** Why there is no description, such as `not-asked`. */
  readonly missing?: Profile['missing']
  /** A data URL. */
  readonly picture?: string | undefined
}

/**
 * Loads the picture and description of a consent's project.
 * @param mayConnect whether to open a new connection, which reveals the user's IP address to the project
 */
export function useProjectFace(consent: string, mayConnect = false): ProjectFace {
  const [face, setFace] = useState<ProjectFace>({})
  // The terms can be read and accepted without it.
  useEffect(
    () => void loadFace(getControlClient(), consent, mayConnect).then(setFace, () => undefined),
    [consent, mayConnect],
  )
  return face
}

async function loadFace(agent: ControlClient, consent: string, mayConnect: boolean): Promise<ProjectFace> {
  const { profile, missing } = await agent.invitationProfile(consent, { mayConnect })
  if (profile === null) return { missing }
  const picture = profile.picture === null ? undefined : await agent.projectPicture(profile.picture)
  return { ...profile, picture: picture?.dataUrl }
}

/** The prompt's heading, beside the project's picture. */
export function ProjectHeading({ face, say }: { face: ProjectFace; say: string }): JSX.Element {
  return (
    <header>
      {face.picture !== undefined && <img src={face.picture} alt="" />}
      <Headline say={say} />
    </header>
  )
}
