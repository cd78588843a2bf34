import { publicSecretOf } from '@askee/compute-protocol/admission'
import {
  type ConsentEntry,
  diffTerms,
  digestOfConsentText,
  intersectTerms,
  renderConsentText,
  type TermDifference,
  verifyConsentManifest,
} from '@askee/consent'
import { AskeeError, type Milliseconds } from '@askee/core'
import type { TabAgreement, TabPolicy, TabStatus } from '@askee/dashboard/tab-protocol'
import { listUnsettledTasks } from '@askee/projects'
import type { WorkerComponents } from '@askee/worker'
import { getAsset } from '../assets.ts'
import { createBrowserExecutor } from '../sandbox/executor.ts'
import { assertEngineAgrees } from '../sandbox/self-test.ts'
import { composeNode, type TabNode } from './compose.ts'
import { type Device, LARGE_DOWNLOAD_BYTES, MEMORY_PER_MODULE_BYTE, taskMemoryBytes } from './limits.ts'
import { PORTS } from './ports.ts'

/** How long the tab waits for the requester to acknowledge a revocation. */
const REVOCATION_TIMEOUT: Milliseconds = 3000
const REVOCATION_POLL: Milliseconds = 50
/** Each query of the tasks' progress is a request to the requester. */
const PROGRESS_PERIOD: Milliseconds = 5000
/** Shorter gaps between tasks count as work, so that the page does not flicker. */
const IDLE_DELAY: Milliseconds = 3000

/** Returns the consent text of an invitation, without storing or contacting anything. */
export function describeTerms(invitation: Pick<TabAgreement, 'manifest' | 'isDomainConfirmed'>): string {
  const { manifest } = verifyConsentManifest(invitation.manifest)
  const domain = invitation.isDomainConfirmed ? 'confirmed' : 'unconfirmed'
  return renderConsentText(manifest, intersectTerms(manifest.terms, {}), 'browser', 'held', domain)
}

/** Lists how the terms of two signed manifests differ. A tab lowers none of them. */
export function compareTerms(before: string, after: string): TermDifference[] {
  const termsOf = (signed: string) => verifyConsentManifest(signed).manifest.terms
  return [...diffTerms(termsOf(before), termsOf(after))]
}

/** One visitor's help for one requester, from the agreement to its revocation. */
export class TabVolunteer {
  #node: TabNode | undefined
  #policy: TabPolicy = { isPaused: true, isVisible: false, allowedDownloadBytes: 0 }
  #memoryBytes = 0
  #largestDownload = 0
  #isProgramTooLarge = false
  #progress: Awaited<ReturnType<TabNode['worker']['progress']>> = []
  #lastWork = { at: Number.NEGATIVE_INFINITY, completed: 0 }
  #progressAt = Number.NEGATIVE_INFINITY

  /**
   * Tests the engine, opens the storage, connects, and grants the consent unless an earlier visit did.
   * @returns a function that reads the status. It throws AskeeError `tab/expired` once the consent has ended
   * @throws AskeeError `tab/engine`, `tab/storage`, `invitation/unknown`, `consent/*`
   */
  async start(
    agreement: TabAgreement,
    storage: string,
    peers: readonly string[],
    device: Device,
  ): Promise<() => TabStatus> {
    const executor = createBrowserExecutor(PORTS)
    await executor.start()
    await assertEngineAgrees(executor, JSON.parse(await getAsset('tab-self-test.json').text()))
    const root = await navigator.storage.getDirectory().catch((cause: Error) => {
      throw new AskeeError('tab/storage', cause.message, {}, { cause })
    })
    this.#memoryBytes = taskMemoryBytes(device, agreement.processors)
    const node = await composeNode({
      folder: await root.getDirectoryHandle(storage, { create: true }),
      peers,
      slots: agreement.processors,
      memoryBytes: this.#memoryBytes,
      executor,
      admitDownload: this.#admitDownload,
      credentials: () => ({
        name: null,
        secrets: [agreement.secret ?? publicSecretOf(agreement.manifest)],
        certificate: null,
      }),
    })
    this.#node = node
    this.setPolicy(this.#policy)
    await node.start()
    const { id } = findGrant(node) ?? (await grant(node, agreement, peers))
    return () => this.#status(node, id)
  }

  setPolicy(policy: TabPolicy): void {
    this.#policy = policy
    this.#node?.worker.admit(policy.isPaused || this.#pendingDownload() !== null ? 'nothing' : 'all')
  }

  /** Extends the consent by its lifetime, if it has a renewal left. */
  renew(): void {
    const consent = this.#node && findGrant(this.#node)
    if (consent?.live && validityOf(consent).renewalsLeft > 0) this.#node?.consents.renew(consent.id)
  }

  /** Stops all tasks at once, and notifies the requester if it is connected. */
  async revoke(): Promise<void> {
    const consent = this.#node && findGrant(this.#node)
    if (this.#node === undefined || !consent?.live) return
    const { consents, mesh } = this.#node
    consents.revoke(consent.id, 'stopped in the browser')
    const isAcknowledged = (): boolean =>
      consents.history.entries(consent.id).some(({ act }) => act === 'told')
    const deadline = PORTS.clock.monotonic() + REVOCATION_TIMEOUT
    while (
      mesh.isConnected(consent.manifest.requester) &&
      !isAcknowledged() &&
      PORTS.clock.monotonic() < deadline
    )
      await PORTS.timers.sleep(REVOCATION_POLL)
  }

  readonly #admitDownload: NonNullable<WorkerComponents['admitDownload']> = ({
    bytes,
    isModule,
    sharedBytes,
  }) => {
    if (isModule) this.#isProgramTooLarge = bytes * MEMORY_PER_MODULE_BYTE > this.#memoryBytes
    if (isModule && this.#isProgramTooLarge)
      throw new AskeeError('consent/task-memory', 'the program is too large for this tab')
    const total = isModule ? bytes + sharedBytes : Math.max(bytes, sharedBytes)
    this.#largestDownload = Math.max(this.#largestDownload, total)
    if (this.#pendingDownload() === null) return
    // Pausing hands the leases back, so that no task waits for the visitor's answer.
    this.setPolicy(this.#policy)
    throw new AskeeError('compute/stopped', 'the visitor has not allowed this download yet')
  }

  #pendingDownload(): number | null {
    const allowed = Math.max(LARGE_DOWNLOAD_BYTES, this.#policy.allowedDownloadBytes)
    return this.#largestDownload > allowed ? this.#largestDownload : null
  }

  #status({ consents, worker, mesh, contributions, reader, follower }: TabNode, id: string): TabStatus {
    consents.sweep()
    const consent = consents.show(id)
    const { live, manifest } = consent
    if (!live) throw new AskeeError('tab/expired', 'the consent has ended')
    const { leases, completed, worked } = worker.status()
    const running = leases.filter(({ state }) => state === 'running')
    const now = PORTS.clock.monotonic()
    if (running.length > 0 && now - this.#progressAt >= PROGRESS_PERIOD) {
      this.#progressAt = now
      void worker.progress().then((progress) => {
        this.#progress = progress
      })
    }
    if (running.length > 0 || completed > this.#lastWork.completed) this.#lastWork = { at: now, completed }
    const isWorking = now - this.#lastWork.at < IDLE_DELAY
    const unsettled = listUnsettledTasks(leases)
    if (this.#policy.isVisible) follower.watch(unsettled)
    // A tab is closed without warning.
    contributions.save()
    const admission = worker.admissionOf(manifest.requester) ?? 'admitted'
    return {
      isWorking,
      isConnected: mesh.isConnected(manifest.requester),
      isFetching: leases.some(({ state }) => state === 'fetching'),
      tasks: running.map(({ lease, task }) => ({
        number: Number(/\d+$/.exec(task)) + 1,
        cpuTime: this.#progress.find((one) => one.lease === lease)?.cpuTimeMs ?? 0,
      })),
      jobs: contributions.listJobs(manifest.requester, unsettled),
      since: contributions.get(manifest.requester)?.since ?? null,
      code: reader.get(manifest.requester).code,
      completed,
      cpuTime: worked.get(manifest.requester) ?? 0,
      pendingDownloadBytes: this.#pendingDownload(),
      isProgramTooLarge: this.#isProgramTooLarge,
      refusal: admission === 'admitted' ? null : admission,
      consent: validityOf(consent),
    }
  }
}

function findGrant({ consents }: TabNode): ConsentEntry | undefined {
  return consents.list().find(({ tokens }) => tokens.length > 0)
}

async function grant(
  { consents, invitations }: TabNode,
  { manifest: signed, terms, isDomainConfirmed }: TabAgreement,
  peers: readonly string[],
): Promise<ConsentEntry> {
  const { id, manifest } = consents.invite(signed)
  invitations.remember(id, peers, manifest.until)
  await invitations.assertNotWithdrawn(id, signed, manifest.requester)
  consents.review(id, {}, 'browser', 'held', isDomainConfirmed ? 'confirmed' : 'unconfirmed')
  return consents.grant(id, digestOfConsentText(terms))
}

function validityOf({ claims, manifest, terms, changed }: ConsentEntry): TabStatus['consent'] {
  return { expires: claims?.expires ?? manifest.until, changed, renewalsLeft: terms.maxRenewals }
}
