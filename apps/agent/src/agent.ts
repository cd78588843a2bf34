import type { Requester, Worker } from '@askee/compute'
import type { Mesh, NodeId, Startable } from '@askee/core'
import { errorCode, fileError, startAll } from '@askee/core'
import { createDomains } from '@askee/discovery'
import { createProofExchange, createReportExchange } from '@askee/trust'
import { openAuditService } from './features/audit/service.ts'
import { openMarkers } from './features/behavior/markers.ts'
import { isolateByTier } from './features/behavior/tiers.ts'
import { createExecutors } from './features/compute/executors.ts'
import { type AgentDecorators, createComputeService } from './features/compute/service.ts'
import { openDomainWatch } from './features/domains/service.ts'
import { createFleetMembership } from './features/fleet/membership.ts'
import { createActivity, storedActivitySchema } from './features/governor/activity.ts'
import { createGovernorService } from './features/governor/service.ts'
import { openInvitations } from './features/invitations/service.ts'
import { openKeys } from './features/keys/open.ts'
import { openKeyUsageMonitor } from './features/keys/usage-monitor.ts'
import { createBlockAccess } from './features/network/block-access.ts'
import { createKnownPeers } from './features/network/known-peers.ts'
import { createAgentMesh } from './features/network/mesh.ts'
import { openPersonality } from './features/personality/service.ts'
import { openBackupHosting } from './features/recovery/backup-hosting.ts'
import { backUpSecrets } from './features/recovery/key-backup.ts'
import { type LeaderLease, openLeaderLease } from './features/recovery/leader-lease.ts'
import { openBackupService } from './features/recovery/service.ts'
import { createTrustRouting, openTrust, PROOF_KINDS } from './features/trust/service.ts'
import { openUpdateService } from './features/updates/service.ts'
import { createControlServer, type StopRequest } from './http/server.ts'
import { type Closable, openContext } from './runtime/context.ts'
import { lockDataDirectory, prepareDataDirectory } from './runtime/data-directory.ts'
import { assertCanReopen } from './runtime/device-key.ts'
import { type AgentEnvironment, systemEnvironment } from './runtime/environment.ts'
import type { AgentInit } from './runtime/init.ts'
import { type AgentPaths, agentPaths } from './runtime/paths.ts'
import { stateFile } from './runtime/state-file.ts'
import { openStores } from './runtime/stores.ts'
import { VERSION } from './version.ts'

export type { AgentDecorators } from './features/compute/service.ts'

export interface Agent {
  readonly node: NodeId
  readonly mesh: Mesh
  readonly requester: Requester
  readonly worker: Worker
  /** Path of the control socket. */
  readonly socket: string
  /** Why the agent does not listen on some of its configured addresses, each with a next step. It still dials out. */
  readonly listenProblems?: readonly string[]
  /** Resolves when a client of the control API asked the agent to stop, or to start again. */
  readonly stopRequested: Promise<StopRequest>
  stop(): Promise<void>
}

/**
 * The composition root: makes the areas by hand (`areas/`), starts their parts in order, stops them in reverse.
 * @param environment what the machine gives: time, entropy and the network
 * @param signal ends the start: what was opened is closed, the directory given back, and the reason thrown
 * @throws AskeeError `store/in-use`, `agent/already-running`, `agent/socket-path`, `agent/socket-taken`,
 * `agent/foreign-directory`, `agent/superseded`, `agent/waits`, `store/*`, `keys/*`
 */
export async function startAgent(
  init: AgentInit,
  decorators: AgentDecorators = {},
  signal?: AbortSignal,
  environment: AgentEnvironment = systemEnvironment,
): Promise<Agent> {
  const paths = agentPaths(init.dataDirectory, init.controlSocket)
  await prepareDataDirectory(init.dataDirectory)
  // Before anything is opened: two agents on one journal would destroy it.
  const release = lockDataDirectory(init.dataDirectory)
  const opened: Closable[] = []
  try {
    const { parts, executor, logger, ...agent } = await compose(
      environment,
      init,
      paths,
      decorators,
      opened,
      (leaderLease) => leaderLease.begin(signal),
      signal,
    )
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
        // It signs the end of its log when it knows that it is the node.
        if (errorCode(error) !== 'agent/not-the-node') throw error
      } finally {
        release()
      }
    }
    const listenProblems = agent.mesh.listenFailures?.().map(({ message }) => message) ?? []
    return { ...agent, listenProblems, stop }
  } catch (error) {
    // Of what a failed start opened nothing may still be written when somebody else has the directory.
    await closeAll(opened).catch(() => undefined)
    release()
    // Its standby may have taken over while it started: it begins again, and waits until it knows.
    if (errorCode(error) === 'agent/not-the-node') return startAgent(init, decorators, signal, environment)
    // The system does not say which disk is full.
    const hindrance = fileError(error)
    throw hindrance !== undefined && !('path' in hindrance.details)
      ? fileError(error, init.dataDirectory)
      : error
  }
}

/**
 * Whether this version can go on with an agent's data: opens and upgrades them as a start does, starts nothing and tells nobody.
 * @param copy of the data directory of `init`; no older version opens it afterwards
 * @throws AskeeError as `startAgent`
 */
export async function tryData(init: AgentInit, copy: string): Promise<void> {
  // The keychain knows the device key by the directory that the copy stands for. No socket is made, so that none can have too long a path.
  const paths = { ...agentPaths(copy, 'control.sock'), directory: init.dataDirectory }
  const opened: Closable[] = []
  try {
    await compose(systemEnvironment, init, paths, {}, opened, async () => {})
  } finally {
    await closeAll(opened)
  }
}

/** The last opened first, each whatever becomes of the others. @throws the first error */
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
 * @param opened takes what is to be closed, also when this fails
 * @param acquireLease resolves when this machine is the primary; nothing is signed or sent before that
 */
async function compose(
  environment: AgentEnvironment,
  init: AgentInit,
  paths: AgentPaths,
  decorators: AgentDecorators,
  opened: Closable[],
  acquireLease: (leaderLease: LeaderLease) => Promise<void>,
  signal?: AbortSignal,
) {
  signal?.throwIfAborted()
  const { promise: stopRequested, resolve: requestStop } = Promise.withResolvers<StopRequest>()

  // Keys, leader lease and storage.
  const unlocked = await openContext(environment, init, paths, opened)
  const leaderLease = openLeaderLease(unlocked, () => requestStop('restart'))
  opened.push(leaderLease)
  await acquireLease(leaderLease)
  const context = { ...unlocked, secrets: { ...unlocked.secrets, node: leaderLease.identity } }
  signal?.throwIfAborted()
  const { secrets, clock, random, logger } = context
  const stores = await openStores(context)
  const { consents, vault, revocations, blocks } = stores

  // The mesh, and what it needs to rank and serve peers.
  const trust = openTrust(context)
  const routes = createTrustRouting(trust)
  const proofChecks = { book: trust, kinds: PROOF_KINDS }
  const blockAccess = createBlockAccess()
  const mesh = createAgentMesh(context, stores, { proofs: proofChecks, routes, blockAccess })
  leaderLease.reachBy(mesh)
  trust.onStopped(() => mesh.reroute())

  // Protocols on the mesh.
  const audit = await openAuditService(context, stores, mesh)
  const { watch } = audit
  const proofs = createProofExchange({ ...context, ...proofChecks, mesh })
  const reports = createReportExchange({ ...context, identity: secrets.node, book: trust, mesh, proofs })
  const personality = await openPersonality(context, stores, mesh)
  const knownPeers = createKnownPeers(consents)
  const markers = openMarkers(context, { isKnown: knownPeers.isKnown, manner: personality.traits })
  markers?.onAlarm((peer) => trust.suspect(peer))
  const { nodeKeys, ownerRoot } = await openKeys(context, stores, { mesh, knownPeers, markers })

  // The requester and the worker.
  const executors = createExecutors(context, decorators)
  const { executor, freezer } = executors
  const gate = isolateByTier(watch.gate(consents), markers, () => executor.describe().tier)
  const compute = createComputeService(
    context,
    stores,
    { ...executors, nodeKeys, gate, trust, routes, proofs, reports, personality },
    decorators,
  )
  const { requester, worker, revocationExchange, lookup, consentService } = compute
  blockAccess.delegateTo(compute)
  knownPeers.observe(requester)
  personality.observeCredit(() => worker.status().credit)

  // Features for the user and the operator.
  const invitations = openInvitations(context, mesh, consents)
  const domains = createDomains(context)
  const domainWatch = openDomainWatch(context, domains, consents, invitations)
  const governorService = createGovernorService(context, stores, compute, {
    mesh,
    freezer,
    watch,
    mode: () => nodeKeys.conversations.mode(),
  })
  const activity = createActivity({
    ...context,
    memory: stateFile(context, 'activity', storedActivitySchema),
    state: governorService.state,
    worker,
  })
  const membership = createFleetMembership(context, {
    ...stores,
    mesh,
    invitations,
    executor,
    governorService,
    revoke: (consent, reason) => consentService.revoke(consent, reason),
    assertMayGrant: () => watch.standing.assertGood(),
  })
  const releases = openUpdateService(context)
  const backupHosting = openBackupHosting(context, stores, mesh)
  const backups = openBackupService(context, stores, requester, mesh, leaderLease, () => requestStop('stop'))

  // The control API.
  const control = createControlServer(
    {
      identity: secrets.node,
      volunteer: secrets.owner,
      deviceKey: secrets.deviceKey,
      mesh,
      nodeKeys,
      ownerRoot,
      markers,
      worker,
      requester,
      routes,
      trust,
      personality,
      executor,
      consents,
      revocations,
      lookup,
      invitations,
      domains,
      domainWatch,
      governorService,
      activity,
      backups,
      backupHosting,
      membership,
      keyUsage: openKeyUsageMonitor(
        context,
        stores.audit,
        () => governorService.rulesService.signals().input,
      ),
      releases,
      assertStartsAgain: () => assertCanReopen(init.deviceKey),
      revoke: (which, reason) => consentService.revoke(which, reason),
      assertMayGrant: () => watch.standing.assertGood(),
      backUp: (passphrase) => backUpSecrets(secrets.keyStore, secrets.sealing.key, passphrase),
      audit,
      blocks,
      clock,
      random,
      logger,
      storageBytes: init.storageBytes,
      runtime: paths.runtime,
      simulator: init.simulator,
      version: VERSION,
    },
    paths.socket,
    requestStop,
  )
  // Before the last checkpoint is signed: it covers all that was done until now.
  const historySettled: Startable = { start: async () => {}, stop: () => consents.history.settled() }
  const databases: Startable = {
    start: async () => {},
    stop: async () => {
      await consents.history.settled()
      await closeAll(opened)
      // After its database: a closed vault has no key to seal with.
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
    nodeKeys.voids,
    ...(freezer === null ? [] : [freezer]),
    executor,
    trust,
    proofs,
    reports,
    personality,
    requester,
    worker,
    // After those who are to hear of what it brings.
    revocationExchange,
    consentService,
    invitations,
    domainWatch,
    governorService,
    activity,
    backupHosting,
    releases,
    backups,
    membership,
    control,
  ]
  return {
    node: secrets.node.id,
    mesh,
    requester,
    worker,
    socket: paths.socket,
    stopRequested,
    parts,
    executor,
    logger,
  }
}
