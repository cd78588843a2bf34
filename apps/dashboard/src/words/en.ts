import { asking } from './en/asking.ts'
import { common } from './en/common.ts'
import { helping } from './en/helping.ts'
import { jobs } from './en/jobs.ts'
import { joining } from './en/joining.ts'
import { machine } from './en/machine.ts'
import { rules } from './en/rules.ts'
import { tray } from './en/tray.ts'
import { trust } from './en/trust.ts'

/** All messages of the window and the tray. Text from a requester is always quoted. */
export const en = { ...common, ...helping, ...joining, ...asking, ...machine, ...rules, ...tray, trust, jobs }

export type Words = typeof en
