import { activitySchema } from '@askee/client'
import { createTrustBasedRouter, type Requester, type Worker } from '@askee/compute'
import type { Mesh, NodeId, Startable } from '@askee/core'
import { errorCode, startAll, toFileError } from '@askee/core'
import {
  type AgentPaths,
  agentPaths,
  type Closable,
  openStateFile,
  setAsideClonedData,
} from '@askee/data-directory'
import { createDomainDiscovery } from '@askee/discovery'
import { createFleetMembership } from '@askee/fleet/membership'
import { openPersonalityService } from '@askee/personality/node'
import { type LeaderLease, openBackupHosting, openBackupService, openLeaderLease } from '@askee/recovery/node'
import { createProofExchange, createReportExchange } from '@askee/trust'
import { openAuditService } from './features/audit/service.ts'
import { openBehavioralMarkers } from './features/behavior/markers.ts'
import { openSentinel } from './features/behavior/sentinel.ts'
import { applyIsolationTiers } from './features/behavior/tiers.ts'
import {
  createComputeService,
  createExecutors,
  type FaultInjectionWrappers,
} from './features/compute/service.ts'
import { openDomainPoller } from './features/domains/service.ts'
import { createActivityRecorder } from './features/governor/activity.ts'
import { createGovernorService } from './features/governor/service.ts'
import { openInbox } from './features/invitations/inbox.ts'
import { openInvitationStore } from './features/invitations/service.ts'
import { JobService } from './features/jobs/service.ts'
import { openKeyServices } from './features/keys/open.ts'
import { openKeyUsageMonitor } from './features/keys/usage-monitor.ts'
import { createKnownPeers } from './features/network/known-peers.ts'
import { createAgentMesh, createBlockServingPolicy } from './features/network/mesh.ts'
import { openThroughputLog } from './features/progress/throughput.ts'
import { openTrustStore, PROOF_VERIFIERS } from './features/trust/service.ts'
import { createZoneService } from './features/trust/zones.ts'
import { openUpdateService } from './features/updates/service.ts'
import { createVolunteerRoster, listActiveVolunteers } from './features/volunteers/roster.ts'
import { createControlServer, type StopRequest } from './http/server.ts'
import { openAgentContext } from './runtime/context.ts'
import { lockDataDirectory, prepareDataDirectory } from './runtime/data-directory.ts'
import { type AgentEnvironment, systemEnvironment } from './runtime/environment.ts'
import type { AgentInit } from './runtime/init.ts'
import { openStores } from './runtime/stores.ts'
import { AGENT_VERSION } from './version.ts'

export type { FaultInjectionWrappers } from './features/compute/service.ts'

export interface Agent {
  readonly node: NodeId
  readonly mesh: Mesh
  readonly requester: Requester
  readonly worker: Worker
  /** Path of the control socket. */
  readonly socket: string
  /** Why the agent could not listen on some addresses, each with a remedy. Outbound connections still work. */
  readonly listenProblems?: readonly string[]
  /** Resolves when the agent should stop or restart, for example because a client of the control API asked for it. */
  readonly stopRequested: Promise<StopRequest>
  stop(): Promise<void>
}

/**
 * Creates all features, starts them in order, and returns an agent that stops them in reverse order.
 * @param environment the clock, timers, randomness and network
 * @param signal cancels the start. This function then closes what it opened, unlocks the data directory and throws the abort
 * reason
 * @throws AskeeError `store/in-use`, `agent/already-running`, `agent/socket-path`, `agent/socket-taken`,
 * `agent/foreign-directory`, `agent/superseded`, `agent/waits`, `store/*`, `keys/*`
 */
export async function startAgent(
  init: AgentInit,
  decorators: FaultInjectionWrappers = {},
  signal?: AbortSignal,
  environment: AgentEnvironment = systemEnvironment,
): Promise<Agent> {
  const paths = agentPaths(init.dataDirectory, init.controlSocket)
  await prepareDataDirectory(init.dataDirectory)
  // Lock first, because two agents would corrupt one journal.
  const release = lockDataDirectory(init.dataDirectory)
  const opened: Closable[] = []
  try {
    setAsideClonedData(paths)
    const acquireLease = (leaderLease: LeaderLease) => leaderLease.begin(signal)
    const composed = await compose(environment, init, paths, decorators, opened, acquireLease, signal)
    const { parts, executor, logger, ...agent } = composed
    const stopParts = await startAll(parts, signal)
    const { name, tier } = executor.describe()
    logger.info(
      { addresses: agent.mesh.addresses(), socket: paths.socket, executor: name, tier },
      'agent ready',
    )
    const stop = async (): Promise<void> => {
      try {
        await stopParts()
      } catch (error) {
        // Without the lease the final checkpoint cannot be signed. It is signed once this machine is the primary again.
        if (errorCode(error) !== 'agent/not-the-node') throw error
      } finally {
        release()
      }
    }
    const listenProblems = agent.mesh.listenFailures?.().map(({ message }) => message) ?? []
    return { ...agent, listenProblems, stop }
  } catch (error) {
    // Close first, so that nothing is still being written when another process takes the lock.
    await closeAll(opened).catch(() => undefined)
    release()
    // The lease expired during the start, so the standby may have taken over. Start again and compete for the lease.
    if (errorCode(error) === 'agent/not-the-node') return startAgent(init, decorators, signal, environment)
    // The system's error does not name the disk that is full.
    const fileProblem = toFileError(error)
    throw fileProblem !== undefined && !('path' in fileProblem.details)
      ? toFileError(error, init.dataDirectory)
      : error
  }
}

/**
 * Checks that this version of Askee can open and migrate an agent's data, without starting the agent or sending anything.
 * @param copy the path of a copy of the data directory. The check migrates the copy, so older versions can no longer open it
 * @throws AskeeError with the same codes as `startAgent`
 */
export async function checkDataCompatibility(init: AgentInit, copy: string): Promise<void> {
  // The keychain entry is named after the original directory. No socket is opened, so its path must not hit the length limit.
  const paths = { ...agentPaths(copy, 'control.sock'), directory: init.dataDirectory }
  const opened: Closable[] = []
  try {
    await compose(systemEnvironment, init, paths, {}, opened, async () => {})
  } finally {
    await closeAll(opened)
  }
}

/** Closes everything in reverse order, even if some parts fail, and then throws the first error. */
async function closeAll(opened: Closable[]): Promise<void> {
  const errors: unknown[] = []
  for (const part of opened.splice(0).reverse()) {
    try {
      await part.close()
    } catch (error) {
      errors.push(error)
    }
  }
  if (errors.length > 0) throw errors[0]
}

/**
 * Creates each component of the agent after its dependencies, without starting any.
 * @param opened collects the resources that the caller must close, even if this function throws
 * @param acquireLease resolves when this machine is the primary; nothing is signed or sent before that
 */
async function compose(
  environment: AgentEnvironment,
  init: AgentInit,
  paths: AgentPaths,
  decorators: FaultInjectionWrappers,
  opened: Closable[],
  acquireLease: (leaderLease: LeaderLease) => Promise<void>,
  signal?: AbortSignal,
) {
  signal?.throwIfAborted()
  const { promise: stopRequested, resolve: requestStop } = Promise.withResolvers<StopRequest>()

  // Keys, leader lease and storage.
  const unlocked = await openAgentContext(environment, init, paths, opened)
  const leaderLease = openLeaderLease(unlocked, () => requestStop('restart'))
  opened.push(leaderLease)
  await acquireLease(leaderLease)
  const context = { ...unlocked, secrets: { ...unlocked.secrets, node: leaderLease.identity } }
  signal?.throwIfAborted()
  const { secrets, logger } = context
  const stores = await openStores(context)
  const { consents, vault } = stores

  // The mesh, and what it needs to rank and serve peers.
  const trust = openTrustStore(context)
  const routes = createTrustBasedRouter(trust)
  const proofChecks = { book: trust, kinds: PROOF_VERIFIERS }
  const blockAccess = createBlockServingPolicy()
  const knownPeers = createKnownPeers(consents, context.clock)
  for (const node of listActiveVolunteers(trust.volunteers, context.clock.now()))
    knownPeers.addVolunteer(node)
  const mesh = createAgentMesh(context, stores, { proofs: proofChecks, routes, blockAccess, knownPeers })
  leaderLease.reachBy(mesh)
  trust.onStopped(() => mesh.reroute())

  // Protocols on the mesh.
  const audit = await openAuditService(context, stores, mesh)
  const { watch } = audit
  const proofs = createProofExchange({ ...context, ...proofChecks, mesh })
  const reports = createReportExchange({ ...context, identity: secrets.node, book: trust, mesh, proofs })
  const personality = await openPersonalityService(context, stores, mesh)
  const markers = openBehavioralMarkers(context, {
    isKnown: knownPeers.isKnown,
    manner: personality.traits,
    quirks: personality.quirks,
  })
  markers?.onAlarm((peer) => trust.suspect(peer))
  markers?.onDemotion((peer, score) => trust.reportBehavior(peer, score, 'behavior'))
  const sentinel = openSentinel(context, trust)
  const { nodeKeys, ownerRoot } = await openKeyServices(context, stores, { mesh, knownPeers, markers })

  // The requester and the worker.
  const executors = createExecutors(context, decorators)
  const { executor, freezer } = executors
  const gate = applyIsolationTiers(watch.gate(consents), [markers, sentinel], () => executor.describe().tier)
  const computeParts = {
    ...executors,
    nodeKeys,
    gate: { ...gate, isAwaitingWitness: () => !watch.inquiry.isAnswered() },
    trust,
    routes,
    proofs,
    reports,
    personality,
    knownPeers,
  }
  const compute = createComputeService(context, stores, computeParts, decorators)
  const { requester, worker, revocationExchange, consentService } = compute
  blockAccess.delegateTo(compute)
  knownPeers.observe(requester, stores.revocations)
  personality.observeCredit(() => worker.status().credit)

  // Features for the user and the operator.
  const invitations = openInvitationStore(context, mesh, consents)
  const inbox = openInbox(context, mesh, consents, invitations)
  const domains = createDomainDiscovery(context)
  const domainWatch = openDomainPoller(context, domains, consents, invitations)
  const mode = () => nodeKeys.conversations.mode()
  const governorService = createGovernorService(context, stores, compute, { mesh, freezer, watch, mode })
  const memory = openStateFile(context, 'activity', activitySchema)
  const activity = createActivityRecorder({ ...context, memory, state: governorService.state, worker })
  const backupHosting = openBackupHosting(context, stores, mesh)
  const membership = createFleetMembership(context, {
    ...stores,
    version: AGENT_VERSION,
    codeFile: init.fleetCodeFile,
    messaging: nodeKeys.conversations,
    mesh,
    invitations,
    executor,
    governorService,
    revoke: (consent, reason) => consentService.revoke(consent, reason),
    hasOwnData: () =>
      [requester.list(), invitations.own(), backupHosting.list()].some((all) => all.length > 0),
    restart: () => requestStop('restart'),
    assertMayGrant: () => watch.health.assertGood(),
  })
  const zones = createZoneService(context, { mesh, trust, requester, membership })
  const releases = openUpdateService(context)
  const backups = openBackupService(context, stores, requester, mesh, leaderLease, () => requestStop('stop'))

  // The control API.
  const jobs = new JobService(context, requester)
  const throughput = openThroughputLog(context, requester)
  const roster = createVolunteerRoster({ ...context, ...stores, table: trust.volunteers, requester, mesh })
  const lastInput = () => governorService.rulesService.signals().input
  const keyUsage = openKeyUsageMonitor(context, stores.audit, lastInput)
  const security = { identity: secrets.node, audit, nodeKeys, ownerRoot, keyUsage, markers, sentinel, trust }
  const peers = { mesh, routes, zones, personality, invitations, inbox, domains, domainWatch, membership }
  const work = { ...compute, executor, governorService, activity, jobs, throughput, roster }
  const maintenance = { backups, backupHosting, releases }
  const components = { ...context, ...stores, ...security, ...peers, ...work, ...maintenance }
  const control = createControlServer(components, paths.socket, requestStop)
  // Flushes the consent history on stop, so that the last signed checkpoint covers all of it.
  const historySettled: Startable = { start: async () => {}, stop: () => consents.history.settled() }
  const databases: Startable = {
    start: async () => {},
    stop: async () => {
      await consents.history.settled()
      await closeAll(opened)
      // Close the vault after its database, which needs the vault's key until then.
      vault.close()
    },
  }
  // Started in this order, and stopped in reverse.
  const parts = [
    databases,
    mesh,
    ...watch.parts,
    historySettled,
    ...(markers === null ? [] : [markers]),
    nodeKeys,
    nodeKeys.identityRevocations,
    ...(freezer === null ? [] : [freezer]),
    executor,
    trust,
    proofs,
    reports,
    zones,
    personality,
    sentinel,
    throughput,
    roster,
    requester,
    worker,
    // Started after the listeners for the revocations that it receives.
    revocationExchange,
    consentService,
    invitations,
    inbox,
    domainWatch,
    governorService,
    activity,
    backupHosting,
    releases,
    backups,
    membership,
    control,
    // Its commands connect to the control server.
    jobs,
  ]
  const agent = { node: secrets.node.id, mesh, requester, worker, socket: paths.socket, stopRequested }
  return { ...agent, parts, executor, logger }
}
