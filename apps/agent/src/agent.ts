import { createFeatures, errorCode, type Mesh, type NodeId, startAll, toFileError } from '@askee/core'
import {
  type AgentPaths,
  agentPaths,
  type Closable,
  setAsideClonedData,
  upgradeDataDirectory,
} from '@askee/data-directory'
import { type LeaderLease, openLeaderLease, startWithRepair } from '@askee/recovery/node'
import type { Requester } from '@askee/requester'
import type { Worker } from '@askee/worker'
import { FEATURES } from './features.ts'
import { DirectRoutes } from './http/direct-transport.ts'
import { createControlServer } from './http/server.ts'
import { createBallastService, refillBallast, releaseBallast } from './runtime/ballast.ts'
import {
  closeAll,
  type FaultInjectionWrappers,
  type FeatureContext,
  openAgentContext,
  type StopRequest,
} from './runtime/context.ts'
import { lockDataDirectory, prepareDataDirectory } from './runtime/data-directory.ts'
import { type AgentEnvironment, systemEnvironment } from './runtime/environment.ts'
import type { AgentInit } from './runtime/init.ts'

export type { FaultInjectionWrappers } from './runtime/context.ts'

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
  return startWithRepair(init, () => startOnce(init, decorators, signal, environment))
}

async function startOnce(
  init: AgentInit,
  decorators: FaultInjectionWrappers,
  signal: AbortSignal | undefined,
  environment: AgentEnvironment,
): Promise<Agent> {
  const paths = agentPaths(init.dataDirectory, init.controlSocket)
  await prepareDataDirectory(init.dataDirectory)
  // Lock first, because two agents would corrupt one journal.
  const release = lockDataDirectory(init.dataDirectory)
  const opened: Closable[] = []
  try {
    releaseBallast(paths.ballast, 'start-or-stop')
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
        refillBallast(paths.ballast)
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
    if (errorCode(error) === 'agent/not-the-node') return startOnce(init, decorators, signal, environment)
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

/**
 * Unlocks the keys, upgrades the data and creates all features, without starting any.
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

  const unlocked = await openAgentContext(environment, init, paths, opened)
  const leaderLease = openLeaderLease(unlocked, () => requestStop('restart'))
  opened.push(leaderLease)
  await acquireLease(leaderLease)
  signal?.throwIfAborted()
  await upgradeDataDirectory(unlocked)
  const { identity } = leaderLease
  const secrets = { ...unlocked.secrets, node: identity }
  const context: FeatureContext = {
    ...unlocked,
    secrets,
    identity,
    leaderLease,
    decorators,
    requestStop,
    directRoutes: new DirectRoutes(),
  }

  const { components, services } = await createFeatures(FEATURES, context)
  const all = { ...context, ...components }
  const control = createControlServer(all, paths.socket, FEATURES)
  const parts = [
    ...services,
    control,
    ...FEATURES.flatMap((feature) => feature.clients?.(all as never) ?? []),
    createBallastService(paths.ballast, context.timers),
  ]
  const { mesh, requester, worker, executor, logger } = all
  return {
    node: identity.id,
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
