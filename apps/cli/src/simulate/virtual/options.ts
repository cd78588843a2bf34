import type { Assurance } from '@askee/compute'
import type { FaultKind, MeshInit } from '@askee/simulator'
import { DEFAULT_FAULTS } from '@askee/simulator/faults'
import { usageError } from '../../exit.ts'
import { type Faulty, faultyCount } from '../options.ts'

const HOUR_MS = 3_600_000

/**
 * Validates the command-line options and fills in defaults.
 * @throws AskeeError `cli/usage` if they conflict
 */
export function meshInit(given: {
  nodes: number
  faulty: Faulty
  f?: number
  faults?: readonly FaultKind[]
  hours: number
  taskHours?: number
  seed: number
  assurance: Assurance
}): MeshInit {
  const { nodes, hours, seed, assurance, f = 1, faults = DEFAULT_FAULTS } = given
  if (2 * f + 1 > nodes) throw usageError(`f = ${f} needs at least ${2 * f + 1} nodes; --nodes is ${nodes}`)
  if (faults.includes('returner'))
    throw usageError('with --virtual all nodes keep their names, so the fault returner is not available')
  const faulty = faultyCount(nodes, given.faulty)
  const longTasks = given.taskHours && ({ cpuTime: given.taskHours * HOUR_MS, checkpoints: 'on' } as const)
  return { nodes, faulty, faults, f, assurance, seed, span: hours * HOUR_MS, ...(longTasks && { longTasks }) }
}
