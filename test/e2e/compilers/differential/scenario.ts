/** Draws a researcher's computer, and the operations of interpreter.cpp for each task of one job. */
import type { Random } from '@askee/core'
import { seededRandom } from '@askee/core/testing'
import { oneIn, pick } from '../../python/differential/draw.ts'

export interface Task {
  readonly operations: readonly string[]
  /** What the message may name if the task fails. Without any, it must succeed. */
  readonly causes: readonly string[]
}

export interface Scenario {
  /** The researcher's files. A path in the home folder starts with `~/`. */
  readonly files: readonly { path: string; modified: number }[]
  /** The arguments of `--files`. */
  readonly sent: readonly string[]
  readonly zone: string
  /** Whether `--env` gives the zone, instead of the researcher's variable. */
  readonly isZoneAnOption: boolean
  readonly tasks: readonly Task[]
}

export const ACCEPTED_EXIT_CODE = 3
const TASKS = 12
const PATHS = ['a.txt', 'b.txt', 'c.txt', 'data/d.txt', 'data/e.txt', 'more/f.txt', '~/g.txt', '~/.hrc']
const FOLDERS = ['data', 'more', '~']
const RULES = ['UTC', 'EST5EDT,M3.2.0,M11.1.0', '<+0530>-5:30', 'AAA-12BBB,J270/3,95/-1']
const ZONES = [
  ...RULES,
  ...['Europe/Berlin', ':Europe/London', 'Europe/Dublin', 'America/New_York', 'America/Sao_Paulo'],
  ...['Asia/Tokyo', 'Asia/Kolkata', 'Australia/Lord_Howe', 'Pacific/Apia', 'Africa/Casablanca'],
]
const PATH_OPERATIONS = [
  ...['r', 'r', 'r+', 'a', 'a+', 'w', 'w', 'w+', 'wx'].map((mode) => `fopen ${mode}`),
  ...['update', 'create', 'fstream', 'append', 'map', 'exists', 'truncate', 'modified', 'modified', 'remove'],
]
/** These do not depend on what a file held before. */
const REPLACING = ['fopen w', 'fopen w+', 'remove']

export function drawScenario(seed: number): Scenario {
  const random = seededRandom(seed)
  const paths = PATHS.filter(() => !oneIn(random, 3))
  const files = paths.map((path) => ({ path, modified: 1_600_000_000 + random.below(100_000_000) }))
  const tops = new Set(paths.map((path) => path.split('/')[0] as string))
  const sent = [...tops].filter((top) => top !== '~' && !oneIn(random, 3))
  const unsent = paths.filter((path) => !sent.includes(path.split('/')[0] as string))
  const zone = pick(random, ZONES)
  const tasks = Array.from({ length: TASKS }, () => drawTask(random, unsent, zone))
  return { files, sent, zone, isZoneAnOption: oneIn(random, 4), tasks }
}

function drawTask(random: Random, unsent: readonly string[], zone: string): Task {
  const causes: string[] = []
  /** The researcher's files and variables that the task lacks and has not replaced. */
  const lacking = new Set([...unsent, 'UNSENT'])
  const needFolder = (folder: string | undefined): void => {
    if (folder !== '~' && unsent.some((path) => path.startsWith(`${folder}/`))) causes.push(folder as string)
  }
  const use = (path: string, isReplaced: boolean): string => {
    needFolder(path.split('/')[0])
    if (isReplaced) lacking.delete(path)
    if (lacking.has(path)) causes.push(path.replace('~', ''))
    return path
  }
  const onPath = (operation: string): string =>
    `${operation} ${use(pick(random, PATHS), REPLACING.includes(operation))}`
  const draws: (() => string)[] = [
    ...Array.from({ length: 8 }, () => () => onPath(pick(random, PATH_OPERATIONS))),
    () => {
      const from = use(pick(random, PATHS), false)
      // A rename that fails replaces nothing.
      const to = pick(random, PATHS)
      needFolder(to.split('/')[0])
      return `rename ${from} ${to}`
    },
    () => {
      const folder = pick(random, [...FOLDERS, '.'])
      const inside = unsent.filter((path) => (folder === '.' ? path[0] !== '~' : path.startsWith(folder)))
      causes.push(...inside.map((path) => path.split('/')[folder === '~' ? 1 : 0] as string))
      return `list ${folder}`
    },
    () => `mkdir ${pick(random, ['data', 'more'])}`,
    () => `getenv ${use(pick(random, ['SENT', 'UNSENT', 'ABSENT']), false)}`,
    () => `unsetenv ${use(pick(random, ['SENT', 'UNSENT']), true)}`,
    () => `localtime ${random.below(2 ** 22) * 1000 - 1e9}`,
    () => drawLocalTime(random, zone),
    () => drawLocalTime(random, zone),
    () => `rand ${random.below(1000)}`,
    () => pick(random, ['now', 'setlocale']),
    () => {
      const [rare, cause] = pick<readonly [() => string, string?]>(random, [
        [() => onPath('share'), 'memory map'],
        [() => 'tzset Asia/Seoul', 'time zone Asia/Seoul'],
        [() => `tzset ${pick(random, RULES)}`],
        [() => `exit ${ACCEPTED_EXIT_CODE}`],
      ])
      if (cause !== undefined) causes.push(cause)
      return rare()
    },
  ]
  const operations = Array.from({ length: 2 + random.below(6) }, () => pick(random, draws)())
  return { operations: ['entropy', 'clock-seed', 'timer-seed', 'pid-seed', ...operations], causes }
}

/** Prefers the hours in which clocks change. */
function drawLocalTime(random: Random, zone: string): string {
  const start = Temporal.Instant.from(`${1971 + random.below(80)}-06-01T00:00Z`)
  const moment = start.toZonedDateTimeISO(
    zone.includes('/') && !zone.includes(',') ? zone.replace(':', '') : 'US/Eastern',
  )
  const change = moment.getTimeZoneTransition(pick(random, ['next', 'previous'] as const)) ?? moment
  const days = oneIn(random, 3) ? random.below(400) : 0
  const minutes = 30 * (random.below(7) - 4)
  const fields = [change.year - 1900, change.month - 1, change.day + days, change.hour, minutes]
  return `mktime ${fields.join(' ')} ${pick(random, [-1, -1, 0, 1])}`
}
