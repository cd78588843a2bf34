import { fileURLToPath } from 'node:url'
import type { FleetLauncher } from '@askee/simulator/scenarios/launcher'
import { printNote } from '../terminal/output.ts'
import { SIMULATION_PURPOSE } from './campaigns.ts'
import { SimulatedFleet } from './fleet.ts'
import { inviteWorkers } from './invitations.ts'
import { commonExecutorName, isInterrupted, waitForWorkers } from './simulate.ts'

export const scenarioLauncher: FleetLauncher = {
  purpose: SIMULATION_PURPOSE,
  foreground: fileURLToPath(new URL('../../bin/foreground.js', import.meta.url)),
  createFleet: SimulatedFleet.create,
  invite: inviteWorkers,
  untilMet: waitForWorkers,
  executorOf: commonExecutorName,
  isInterrupted,
  printNote,
}
