import type { ConsentView, ControlClient } from '@askee/client'
import type { JSX } from 'preact'
import { useAgentQuery } from '../agent/connection.ts'
import { ActionButton, useActionRunner } from '../components/actions.tsx'
import { ErrorAlert } from '../components/basics.tsx'
import { impactMessages as text } from '../i18n/impact.ts'
import { usePicture } from '../project/content.tsx'
import { Contribution } from '../project/contribution.tsx'
import { navigateTo } from '../routes.ts'

/** What this computer gave under a consent that has ended, and the way back. It is empty while another consent helps the project. */
export function Farewell({ consent }: { consent: ConsentView }): JSX.Element | null {
  const actions = useActionRunner()
  const { value } = useAgentQuery((agent) => agent.projects())
  const project = value?.find(({ node, live }) => node === consent.requester && !live)
  const picture = usePicture(project?.profile?.picture)
  if (project === undefined) return null
  const reopen = async (agent: ControlClient): Promise<void> =>
    navigateTo('consent', (await agent.reopenInvitation(consent.id)).id)
  return (
    <Contribution project={project} picture={picture}>
      {project.totals.tasks + project.totals.cpuTimeMs > 0 && (
        <p>
          <b>{text.farewell}</b>
        </p>
      )}
      <div class="acts">
        <ActionButton text={text.again} actions={actions} act={reopen} />
      </div>
      <p class="quiet small">{text.againNote}</p>
      <ErrorAlert error={actions.error} />
    </Contribution>
  )
}
