/**
 * A faulty agent for simulations. It is a separate program, so that the real agent has no switch that makes it cheat.
 * The fleet starts it through `bin/faulty-agent.js` with `--data DIR --faults LIST --seed N`.
 */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { DEFAULT_AGENT_INIT, startAgent } from '@askee/agent'
import type { NodeId } from '@askee/core'
import type { ExecutorPolicy } from '@askee/sandbox'
import { FAULT_KINDS, type FaultKind } from '@askee/simulator/faults'
import { Command } from 'commander'
import { waitForStop } from '../../commands/agent/agent.ts'
import {
  collectOptionValues,
  createCommaListParser,
  createExecutorOption,
  createIntegerParser,
} from '../../commands/options.ts'
import { printJson } from '../../terminal/output.ts'
import { LOOPBACK_OPTIONS } from '../loopback.ts'
import type { FaultConfig } from './draw.ts'
import { createFaultyExecutor } from './executor.ts'
import { createFaultyMesh, type ResultStealer } from './mesh.ts'

const options = new Command()
  .requiredOption('--data <directory>')
  .option('--bootstrap <multiaddr>', '', collectOptionValues, [])
  .requiredOption('--faults <list>', '', createCommaListParser(FAULT_KINDS))
  .requiredOption('--seed <number>', '', createIntegerParser(0, 4_294_967_295))
  .option('--replicas <count>', '', createIntegerParser(1, 64), 1)
  .addOption(createExecutorOption())
  .parse()
  .opts<{
    data: string
    bootstrap: string[]
    faults: FaultKind[]
    seed: number
    replicas: number
    executor: ExecutorPolicy
  }>()

const config: FaultConfig = { kinds: options.faults, seed: options.seed }
let self = '' as NodeId
const stolen: ResultStealer = { steal: async () => undefined }
const coalition = { directory: join(options.data, '..', 'coalition'), replicas: options.replicas }

const agent = await startAgent(
  {
    ...DEFAULT_AGENT_INIT,
    ...LOOPBACK_OPTIONS,
    dataDirectory: options.data,
    bootstrap: options.bootstrap,
    executor: options.executor,
    logLevel: 'silent',
  },
  {
    workerMesh(mesh) {
      self = mesh.self
      const faulty = createFaultyMesh(mesh, config)
      stolen.steal = faulty.steal
      return faulty.mesh
    },
    executor: (executor) =>
      createFaultyExecutor(executor, config, () => self, stolen, restartWithNewIdentity, coalition),
  },
)
/** Deletes the agent's data and kills it, so that it restarts with a new identity. */
function restartWithNewIdentity(): void {
  rmSync(options.data, { recursive: true, force: true })
  process.kill(process.pid, 'SIGKILL')
}

printJson({ node: agent.node, addresses: agent.mesh.addresses(), socket: agent.socket })
await waitForStop(agent.stopRequested, process.stdin)
await agent.stop()
process.exit()
