import { type RelaySettingsView, relaySettingsSchema } from '@askee/client'
import { AskeeError, fileErrorReason, MAX_STUN_SERVERS } from '@askee/core'
import type { InvitationServiceComponents } from '@askee/discovery'
import { type Libp2pMesh, parseRelayAddress } from '@askee/network'
import type { AgentContext } from '../../runtime/context.ts'
import { openDisposableStateFile } from '../../runtime/state-files.ts'

/** The relay and the STUN server that the user has stored. */
export interface RelaySettings {
  get(): RelaySettingsView
  /** @throws AskeeError `mesh/invalid-address` or `agent/not-written`, and then changes nothing */
  set(settings: RelaySettingsView): void
  /** The STUN servers in use: the user's own, then those of accepted invitations. */
  stunServers(): string[]
  readonly stun: NonNullable<InvitationServiceComponents['stun']>
}

/** Opens the settings and applies them to the mesh. If their file is lost, they are empty. */
export function openRelaySettings(
  context: AgentContext,
  mesh: Pick<Libp2pMesh, 'setRelays' | 'setStunServers'>,
): RelaySettings {
  const file = openDisposableStateFile(context, 'relay', relaySettingsSchema)
  let settings: RelaySettingsView = file.read() ?? { relay: null, stun: null }
  let accepted: readonly string[] = []
  let servers: string[] = []
  const own = (): string | undefined => settings.stun ?? context.init.stun

  function applyStun(): void {
    const next = [...new Set([own(), ...accepted])]
      .filter((one) => one !== undefined)
      .slice(0, MAX_STUN_SERVERS)
    // Each call makes the mesh retry its failed direct connections.
    if (next.join() !== servers.join()) mesh.setStunServers(next)
    servers = next
  }

  if (settings.relay !== null) mesh.setRelays([settings.relay])
  applyStun()
  return {
    get: () => settings,
    set(next) {
      if (next.relay !== null) parseRelayAddress(next.relay)
      try {
        file.write(next)
      } catch (error) {
        const { code, details, cause } = error as AskeeError
        throw new AskeeError(
          code,
          `Nothing was changed, because ${context.paths.remembered} could not be written: ${fileErrorReason(cause)}.`,
          details,
          { cause },
        )
      }
      mesh.setRelays(next.relay === null ? [] : [next.relay])
      settings = next
      applyStun()
    },
    stunServers: () => servers,
    stun: {
      own,
      setAccepted(next) {
        accepted = next
        applyStun()
      },
    },
  }
}
