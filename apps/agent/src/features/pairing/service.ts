import { hostname } from 'node:os'
import {
  invitationRequestSchema,
  MAX_MACHINE_NAME_LENGTH,
  type OwnInvitationView,
  type PairingOfferView,
} from '@askee/client'
import { AskeeError, type NodeId } from '@askee/core'
import { parsePairingCode } from '@askee/core/text'
import { HOUR } from '@askee/core/units'
import { offerPairing, type PairingOffer, redeemPairingCode } from '@askee/discovery'
import { z } from 'zod'
import type { Uses } from '../../http/components.ts'
import { openDisposableStateFile } from '../../runtime/state-files.ts'
import { createInvitationIssuer, type InvitationIssuer } from '../invitations/issuer.ts'

type Components = Uses<'credentials' | 'invitations' | 'mesh' | 'recoveryTerms' | 'requester'>

interface Pairing {
  readonly offer: PairingOffer
  readonly invitation: OwnInvitationView
  readonly unsubscribe: () => void
}

/** Holds this node's pairing code. It exists only in memory, so a restart ends it. */
export class PairingService {
  readonly #components: Components
  readonly #issuer: InvitationIssuer
  readonly #chosenName: { read(): string | undefined; write(name: string): void }
  #current: Pairing | undefined

  constructor(components: Components) {
    this.#components = components
    this.#issuer = createInvitationIssuer(components)
    this.#chosenName = openDisposableStateFile(
      components,
      'pairing-name',
      z.string().max(MAX_MACHINE_NAME_LENGTH),
    )
  }

  /** The name to send with another computer's code: the one that the user last chose for that, if any. */
  suggestName(): string {
    return this.#chosenName.read() ?? this.#ownName()
  }

  #ownName(): string {
    const host = hostname().split('.')[0]?.slice(0, MAX_MACHINE_NAME_LENGTH)
    return this.#components.credentials.name() ?? (host || 'Askee')
  }

  /** The newest invitation, whose purpose and limits this node's jobs take over. */
  terms(): OwnInvitationView | undefined {
    return this.#issuer.list('terms')[0]
  }

  open(defaults: { readonly name?: string | undefined; readonly purpose: string }): PairingOfferView {
    const last = this.terms()
    this.cancel()
    const invitation = this.#issuer.create(
      invitationRequestSchema.parse({
        name: defaults.name ?? last?.name ?? this.#ownName(),
        purpose: last?.purpose ?? defaults.purpose,
        kinds: last?.kinds ?? ['scientific-compute'],
        ramMbMax: last?.limits?.ramMbMax,
        maxDurationHours: last?.limits?.maxDurationHours,
        validForMs: HOUR,
        private: { own: true, maxMachines: 1 },
      }),
    )
    const { admission } = this.#components.requester
    const offer = offerPairing(this.#components, {
      link: invitation.link,
      until: invitation.expires,
      // A machine's own name, unlike a label, would also be shown to all other projects that it helps.
      onName: (guest, label) => admission.change(guest, { label }),
    })
    const unsubscribe = admission.onChange((node) => {
      if (node !== undefined && node === offer.guest()) this.#approveIfJoined(node, invitation.id)
    })
    this.#current = { offer, invitation, unsubscribe }
    return this.#toView(this.#current)
  }

  cancel(): void {
    if (this.#current === undefined) return
    const { invitations, requester } = this.#components
    const { offer, invitation, unsubscribe } = this.#current
    if (invitations.isOffered(invitation.id))
      invitations.withdraw(invitation.id, (id) => requester.admission.withdrawInvitation(id))
    offer.close()
    unsubscribe()
    this.#current = undefined
  }

  view(): PairingOfferView | null {
    return this.#current === undefined ? null : this.#toView(this.#current)
  }

  async redeem(code: string, name: string | undefined, signal: AbortSignal): Promise<string> {
    const own = parsePairingCode(this.#current?.offer.code ?? '')
    if (own !== undefined && own.characters === parsePairingCode(code)?.characters)
      throw new AskeeError('pairing/own', "This is this computer's own code. Enter it on the other one.")
    const link = await redeemPairingCode(this.#components, code, name, signal)
    if (name !== undefined && name !== this.suggestName()) this.#chosenName.write(name)
    return link
  }

  /** A private invitation alone admits no machine to a project that demands approval. The owner's code counts as one. */
  #approveIfJoined(guest: NodeId, id: string): void {
    const { admission } = this.#components.requester
    const member = admission.members().find(({ node }) => node === guest)
    if (
      member?.invitation === id &&
      ['waiting', 'fleet-only'].includes(member.status) &&
      this.#components.invitations.isOffered(id)
    )
      admission.change(guest, { decision: 'approved' })
  }

  #toView({ offer, invitation: { id, name, expires } }: Pairing): PairingOfferView {
    const { invitations, requester } = this.#components
    const guest = offer.guest()
    const member = requester.admission
      .members()
      .find(({ node, invitation }) => node === guest || invitation === id)
    const pending = guest === undefined ? 'waiting' : 'reviewing'
    const unjoined = invitations.isOffered(id) ? pending : 'ended'
    // A computer that is added again stays a member by its first invitation.
    const hasJoined = member?.invitation !== undefined && member.isOwn && member.status === 'admitted'
    const node = member?.node ?? guest
    return {
      code: offer.code,
      longCodes: offer.longCodes,
      expires,
      name,
      state: hasJoined || member?.invitation === id ? 'joined' : unjoined,
      computer: node === undefined ? null : { node, name: member?.label ?? member?.name ?? null },
    }
  }
}
