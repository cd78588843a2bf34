import { commonMessages } from './de/common.ts'
import { jobMessages } from './de/jobs.ts'
import { joinScreenMessages } from './de/join.ts'
import { machineMessages } from './de/machine.ts'
import { designMessages, nodeMessages } from './de/mesh.ts'
import { researcherMessages } from './de/researcher.ts'
import { rulesMessages } from './de/rules.ts'
import { trayMessages } from './de/tray.ts'
import { trustMessages } from './de/trust.ts'
import { volunteerMessages } from './de/volunteer.ts'
import { volunteerListMessages } from './de/volunteers.ts'
import type { Messages } from './en.ts'

export const de: Messages = {
  ...commonMessages,
  ...volunteerMessages,
  ...joinScreenMessages,
  ...researcherMessages,
  ...machineMessages,
  ...rulesMessages,
  ...trayMessages,
  trust: trustMessages,
  volunteers: volunteerListMessages,
  jobs: jobMessages,
  design: designMessages,
  node: nodeMessages,
}
