import { HOUR } from '@askee/core/units'
import type { AssuranceMode } from '@askee/requester'
import type { FaultKind, MeshInit } from '@askee/simulator'
import { DEFAULT_FAULTS } from '@askee/simulator/faults'
import { usageError } from '../../exit.ts'
import { type FaultyNodesOption, resolveFaultyNodeCount } from '../options.ts'

/**
 * Validates the command-line options and fills in defaults.
 * @throws AskeeError `cli/usage` if they conflict
 */
export function parseVirtualMeshOptions(given: {
  nodes: number
  requesters?: number
  maxConnections?: number
  faulty: FaultyNodesOption
  f?: number
  faults?: readonly FaultKind[]
  hours: number
  taskHours?: number
  seed: number
  assurance: AssuranceMode
  referee?: boolean
  refereeBudget?: number
}): MeshInit {
  const { nodes, requesters, maxConnections, hours, seed, assurance, refereeBudget } = given
  const { f = 1, faults = DEFAULT_FAULTS, referee = true } = given
  if (2 * f + 1 > nodes)
    throw usageError(`f = ${f} needs at least ${2 * f + 1} computers; --nodes is ${nodes}`)
  if (requesters !== undefined && requesters * (2 * f + 1) > nodes)
    throw usageError(
      `${requesters} requesters with f = ${f} need at least ${requesters * (2 * f + 1)} computers; --nodes is ${nodes}`,
    )
  if (maxConnections !== undefined && maxConnections < 2 * f + 1)
    throw usageError(
      `f = ${f} needs at least ${2 * f + 1} connections; --max-connections is ${maxConnections}`,
    )
  if (faults.includes('returner'))
    throw usageError(
      'the fault returner needs real agents; with --virtual, the members of a coalition return under new names',
    )
  const faulty = resolveFaultyNodeCount(nodes, given.faulty)
  const longTasks = given.taskHours && ({ cpuTime: given.taskHours * HOUR, checkpoints: 'on' } as const)
  return {
    nodes,
    ...(requesters !== undefined && { requesters }),
    ...(maxConnections !== undefined && { maxConnections }),
    faulty,
    faults,
    f,
    assurance,
    referee,
    ...(refereeBudget !== undefined && { refereeBudget }),
    seed,
    span: hours * HOUR,
    ...(longTasks && { longTasks }),
  }
}
