import english from './en/alarms.json' with { type: 'json' }
import { defineMessages } from './index.ts'
import type { AlarmsMessages } from './types/alarms.ts'

/** The messages of the open alarms. */
export const alarmMessages = defineMessages<AlarmsMessages>(english)
