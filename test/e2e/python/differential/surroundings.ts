/** What a program can read besides files: a variable, the time zone and random numbers. */
import type { Random } from '@askee/core'
import { oneIn, pick } from './draw.ts'

export const VARIABLE = 'STUDY_SCALE'

/** The environment in which the researcher starts Python or the command. */
export interface Surroundings {
  readonly zone: string
  /** The value of `VARIABLE`, if it is set. */
  readonly variable: string | undefined
  /** Whether a script gets the variable with `--env`. A function cannot. */
  readonly isVariableSent: boolean
}

/** Summer time in both hemispheres, an offset of 45 minutes, and a zone that has changed its rules. */
const ZONES = ['UTC', 'Europe/Berlin', 'Australia/Sydney', 'Asia/Kathmandu', 'America/Sao_Paulo']

/** Each is a Python expression. */
export const VARIABLE_READS = [
  `os.environ.get("${VARIABLE}")`,
  `os.getenv("${VARIABLE}", "1")`,
  `"${VARIABLE}" in os.environ`,
]
export const VARIABLE_LISTINGS = [
  `os.environ.copy().get("${VARIABLE}")`,
  `[value for name, value in os.environ.items() if name.startswith("STUDY_")]`,
]
export const ZONE_READS = [
  'datetime.datetime.fromtimestamp(1_500_000_000 + item * 20_000_000).isoformat()',
  'time.strftime("%d %H:%M %z", time.localtime(1_700_000_000 + item * 3_000_000))',
  'time.mktime((2018, item, 10, 12, 0, 0, 0, 0, -1))',
  'datetime.datetime(2024, item, 10).astimezone().isoformat()',
]
export const SEEDED_DRAWS = [
  'random.Random(item).random()',
  'random.Random(f"sample {item}").sample(range(1000), 4)',
  'random.Random(item).getrandbits(70)',
]
/** Two of these are never equal by chance. */
export const UNSEEDED_DRAWS = [
  'random.random()',
  'random.Random().getrandbits(64)',
  'os.urandom(8).hex()',
  'uuid.uuid4().hex',
]

export function drawSurroundings(random: Random): Surroundings {
  return {
    zone: pick(random, ZONES),
    variable: oneIn(random, 2) ? String(random.below(1000)) : undefined,
    isVariableSent: oneIn(random, 2),
  }
}
