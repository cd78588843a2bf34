import { asking } from './de/asking.ts'
import { common } from './de/common.ts'
import { helping } from './de/helping.ts'
import { jobs } from './de/jobs.ts'
import { joining } from './de/joining.ts'
import { machine } from './de/machine.ts'
import { rules } from './de/rules.ts'
import { tray } from './de/tray.ts'
import { trust } from './de/trust.ts'
import type { Words } from './en.ts'

export const de: Words = {
  ...common,
  ...helping,
  ...joining,
  ...asking,
  ...machine,
  ...rules,
  ...tray,
  trust,
  jobs,
}
