import { encode, type Mesh, type NodeId, type Startable, silentLogger, systemRandom } from '@askee/core'
import { createMemoryMeshNetwork, VirtualTime } from '@askee/core/testing'
import { createIdentity, type Identity } from '@askee/keys'
import { type Database, openDatabase, WITNESS_MIGRATIONS } from '@askee/store'
import {
  type AuditLog,
  type CheckpointService,
  createCheckpointService,
  createConflictReporter,
  createEvidenceExchange,
  createEvidenceStore,
  createLogHealthTracker,
  createRollbackDetector,
  createWitness,
  type EvidenceStore,
  IdentityConflictStore,
  type LogHealthTracker,
  type LogStartStore,
  openLogStartStore,
  type RollbackDetector,
  type Witness,
} from '../../src/index.ts'
import { signConsistencyClaim } from '../../src/witness/claim.ts'
import { WITNESS_PROTOCOL } from '../../src/witness/protocol.ts'
import type { LogFixture } from './logs.ts'

/** A node's log with its start records, alarms and checkpointing. */
export interface LogServices {
  readonly beginnings: LogStartStore
  readonly standing: LogHealthTracker
  readonly inquiry: RollbackDetector
  readonly checkpointing: CheckpointService
  readonly reporter: Startable
  /** The name of the active log. */
  readonly name: () => string
  readonly beginning: () => Uint8Array
}

interface LogServicesInit {
  readonly identity: Identity
  readonly mesh: Mesh
  /** The owner's identity. Defaults to the node's. */
  readonly owner?: Identity
  readonly stores?: readonly Database[]
}

async function createLogServices(
  components: TestNetwork['components'],
  { log, database }: LogFixture,
  init: LogServicesInit,
): Promise<LogServices> {
  const { identity, mesh, owner = identity, stores = [] } = init
  const node = identity.id
  const beginnings = await openLogStartStore({
    ...components,
    log,
    database,
    node,
    owner,
    random: systemRandom,
  })
  const standing = createLogHealthTracker({ ...components, log, database, beginnings, node, stores })
  const witnesses = () => mesh.peers()
  const inquiry = createRollbackDetector({ ...components, mesh, standing, owner: owner.id, witnesses })
  const own = { ...components, log, database, identity, mesh, beginnings, standing, inquiry, stores }
  const { current } = beginnings
  return {
    beginnings,
    standing,
    inquiry,
    checkpointing: createCheckpointService(own),
    reporter: createConflictReporter({ ...own, health: standing, isPartner: () => true }),
    name: () => current().log,
    beginning: () => current().bytes,
  }
}

export interface TestWitness {
  readonly id: NodeId
  readonly mesh: Mesh
  readonly witness: Witness
  readonly evidence: EvidenceStore
  readonly conflicts: IdentityConflictStore
  /** The audit events that the witness logged. */
  readonly events: string[]
  /** Stops the witness and its node. */
  stop(): Promise<void>
}

/** Nodes and witnesses on an in-memory mesh and virtual time. */
export class TestNetwork {
  readonly time = new VirtualTime()
  readonly components = { clock: this.time, timers: this.time, logger: silentLogger }
  readonly #network = createMemoryMeshNetwork(this.components)
  readonly #stops: (() => Promise<void>)[] = []

  async node(identity: Identity): Promise<Mesh> {
    const mesh = this.#network.node(identity.id, { topics: new Map() })
    await mesh.start()
    this.#stops.push(() => mesh.stop())
    return mesh
  }

  logServices(fixture: LogFixture, init: LogServicesInit): Promise<LogServices> {
    return createLogServices(this.components, fixture, init)
  }

  async addWitness(
    init: Parameters<typeof createWitness>[1] = {},
    consented: readonly NodeId[] = [],
    database = openDatabase(':memory:', WITNESS_MIGRATIONS),
  ): Promise<TestWitness> {
    const identity = createIdentity(systemRandom)
    const mesh = await this.node(identity)
    const events: string[] = []
    const audit: Pick<AuditLog, 'append'> = {
      append: async ({ action, subject }) => {
        events.push(`${action} ${subject}`)
        return { index: events.length - 1, leaf: '' }
      },
    }
    const isConsented = (node: NodeId): boolean => consented.includes(node)
    const evidence = createEvidenceStore({
      ...this.components,
      database,
      concerns: (node) => isConsented(node) || witness.kept(node).length > 0,
    })
    const conflicts = new IdentityConflictStore({ ...this.components, database, concerns: isConsented })
    const witness = createWitness(
      { ...this.components, identity, mesh, database, evidence, conflicts, audit, isConsented },
      init,
    )
    const exchange = createEvidenceExchange({ ...this.components, mesh, book: evidence })
    await witness.start()
    await exchange.start()
    const stop = async (): Promise<void> => {
      await exchange.stop()
      await witness.stop()
      await mesh.stop()
    }
    this.#stops.push(stop)
    return { id: identity.id, mesh, witness, evidence, conflicts, events, stop }
  }

  async stop(): Promise<void> {
    for (const stop of this.#stops.splice(0).reverse()) await stop()
  }
}

export interface RawConsistencyClaim {
  readonly note: string
  readonly from: number
  readonly root: Uint8Array
  readonly proof: readonly Uint8Array[]
  readonly beginning?: Uint8Array
}

/** Sends an arbitrary claim to a witness, bypassing the checks of an honest node. */
export function sendConsistencyClaim(
  mesh: Mesh,
  signer: Identity,
  to: NodeId,
  { beginning, ...claim }: RawConsistencyClaim,
): Promise<Uint8Array> {
  const body = encode({ claim: signConsistencyClaim(signer, claim), beginning: beginning ?? null })
  return mesh.request(to, WITNESS_PROTOCOL, body)
}
