import { MAX_MACHINE_NAME_LENGTH } from '@askee/client'
import type { WorkerComponents } from '@askee/compute'
import type { ConsentRegistry } from '@askee/consent'
import type { InvitationService } from '@askee/discovery'
import { openOwnFleetCertificate } from '@askee/fleet/member-certificate'
import { z } from 'zod'
import type { AgentContext } from '../../runtime/context.ts'
import { openDisposableStateFile } from '../../runtime/state-files.ts'

/** What this machine presents to the projects that it works for. */
export interface MachineCredentials {
  name(): string | null
  /** @throws AskeeError `agent/not-written` */
  setName(name: string | null): void
  readonly presentTo: NonNullable<WorkerComponents['credentials']>
}

export function openMachineCredentials(
  base: AgentContext,
  consents: Pick<ConsentRegistry, 'list'>,
  invitations: Pick<InvitationService, 'secrets'>,
): MachineCredentials {
  const file = openDisposableStateFile(
    base,
    'machine-name',
    z.string().max(MAX_MACHINE_NAME_LENGTH).nullable(),
  )
  const certificate = openOwnFleetCertificate(base)
  let name = file.read() ?? null
  return {
    name: () => name,
    setName(next) {
      name = next
      file.write(next)
    },
    presentTo(requester) {
      // An invitation that was only opened is not used.
      const isAccepted = (invitation: string): boolean =>
        consents
          .list()
          .some(({ id, live, manifest }) => id === invitation && live && manifest.requester === requester)
      const secrets = invitations
        .secrets()
        .flatMap(({ invitation, secret }) => (isAccepted(invitation) ? secret : []))
      return { name, secrets, certificate: certificate() }
    },
  }
}
