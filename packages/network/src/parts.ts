import type { Libp2p } from '@libp2p/interface'
import type { Libp2pMeshComponents } from './init.ts'
import type { PeerPenalties } from './peer-penalties.ts'

interface SharedParts extends Libp2pMeshComponents {
  readonly libp2p: Libp2p
  readonly offences: PeerPenalties
}

/** A selection of the components that the services of a running mesh share. */
export type MeshParts<Name extends keyof SharedParts> = Pick<SharedParts, Name>
