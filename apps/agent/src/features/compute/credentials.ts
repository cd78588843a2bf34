import { MAX_MACHINE_NAME_LENGTH } from '@askee/client'
import { publicSecretOf } from '@askee/compute-protocol/admission'
import type { ConsentRegistry } from '@askee/consent'
import { toHex } from '@askee/core'
import type { InvitationService } from '@askee/discovery'
import { openOwnFleetCertificate } from '@askee/fleet/member-certificate'
import type { PersonalityService } from '@askee/personality/node'
import type { WorkerComponents } from '@askee/worker'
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

export interface CredentialSources {
  /** Holds the secrets of the private invitations that the user opened, and this node's own invitations. */
  readonly invitations: Pick<InvitationService, 'secrets' | 'listPublic'>
  readonly personality: Pick<PersonalityService, 'announcementFor'>
  /** Whether this node has stopped itself, because its data was copied or rolled back. */
  readonly isStopped: () => boolean
}

export function openMachineCredentials(
  base: AgentContext,
  consents: Pick<ConsentRegistry, 'list'>,
  { invitations, personality, isStopped }: CredentialSources,
): MachineCredentials {
  const file = openDisposableStateFile(
    base,
    'machine-name',
    z.string().max(MAX_MACHINE_NAME_LENGTH).nullable(),
  )
  const certificate = openOwnFleetCertificate(base)
  const instance = toHex(base.random.bytes(8))
  let name = file.read() ?? null
  return {
    name: () => name,
    setName(next) {
      name = next
      file.write(next)
    },
    presentTo(requester) {
      // An invitation that was only opened is not used.
      const accepted = consents
        .list()
        .filter(({ live, manifest }) => live && manifest.requester === requester)
      // Only the last few are presented, so those of private invitations come last.
      const secrets = [
        ...accepted.map(({ signed }) => publicSecretOf(signed)),
        ...invitations
          .secrets()
          .flatMap(({ invitation, secret }) => (accepted.some(({ id }) => id === invitation) ? secret : [])),
      ]
      return {
        name,
        secrets,
        certificate: certificate(),
        personality: personality.announcementFor(requester),
        health: { instance, isStopped: isStopped() },
      }
    },
  }
}
