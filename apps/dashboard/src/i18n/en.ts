import { commonMessages } from './en/common.ts'
import { jobMessages } from './en/jobs.ts'
import { joinScreenMessages } from './en/join.ts'
import { machineMessages } from './en/machine.ts'
import { designMessages, nodeMessages } from './en/mesh.ts'
import { researcherMessages } from './en/researcher.ts'
import { rulesMessages } from './en/rules.ts'
import { trayMessages } from './en/tray.ts'
import { trustMessages } from './en/trust.ts'
import { volunteerMessages } from './en/volunteer.ts'
import { volunteerListMessages } from './en/volunteers.ts'

/** All English messages of the window and the tray. Messages always put a requester's text in quotation marks. */
export const en = {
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

export type Messages = typeof en
