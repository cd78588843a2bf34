import { fileURLToPath } from 'node:url'
import type { Launcher } from '@askee/scenarios/launcher'
import { printNote } from '../terminal/output.ts'
import { SIMULATION_PURPOSE } from './campaigns.ts'
import { Fleet } from './fleet.ts'
import { commonExecutorName, grantSimulationConsent, isInterrupted, waitForWorkers } from './simulate.ts'

export const scenarioLauncher: Launcher = {
  purpose: SIMULATION_PURPOSE,
  foreground: fileURLToPath(new URL('../../bin/foreground.js', import.meta.url)),
  createFleet: Fleet.create,
  grantTo: grantSimulationConsent,
  untilMet: waitForWorkers,
  executorOf: commonExecutorName,
  isInterrupted,
  printNote,
}
