import { fileURLToPath } from 'node:url'
import type { Launcher } from '@askee/scenarios/launcher'
import { printNote } from '../terminal/output.ts'
import { SIMULATION_PURPOSE } from './campaigns.ts'
import { Fleet } from './fleet.ts'
import { executorOf, grantTo, isInterrupted, untilMet } from './simulate.ts'

export const launcher: Launcher = {
  purpose: SIMULATION_PURPOSE,
  foreground: fileURLToPath(new URL('../../bin/foreground.js', import.meta.url)),
  createFleet: Fleet.create,
  grantTo,
  untilMet,
  executorOf,
  isInterrupted,
  printNote,
}
