import { z } from 'zod'
import { MINUTES_PER_DAY, MINUTES_PER_WEEK, workingHoursSchema } from './hours.ts'

const percent = z.number().min(0).max(100)
const minutes = z.number().min(0).max(MINUTES_PER_DAY)

/**
 * The rules for when and how hard this machine may work. The rules file, the control API and the dashboard all derive from this
 * schema. Setting a threshold to null turns that rule off.
 */
export const rulesSchema = z.strictObject({
  hours: workingHoursSchema,
  /** Percentage of all CPUs that tasks may use while the user is away (`away`) or present (`here`); 0 means no work. */
  away: percent,
  here: percent,
  /** Minutes without input after which the user counts as away. */
  awayAfter: minutes,
  /**
   * Work waits if other programs used at least this percentage of all CPUs within the last `processorFor` minutes. Likewise,
   * `network` and `networkFor` make work wait for the network traffic of other programs, in Mbit/s.
   */
  processor: percent.nullable(),
  processorFor: minutes,
  network: z.number().min(0).max(1_000_000).nullable(),
  networkFor: minutes,
  /** Work waits while other programs use this percentage of the memory. */
  memory: percent.nullable(),
  /** On battery, work waits below this percentage of charge. */
  battery: percent.nullable(),
  /** Work waits at this CPU temperature, in degrees Celsius. */
  temperature: z.number().min(30).max(110).nullable(),
  /** What to do on a metered network. */
  metered: z.enum(['work', 'wait']),
  /** Work waits while one of these programs runs. Each is a name, a path or a folder. */
  programs: z.array(z.string().min(1).max(100)).max(100),
  // The next two rules are absent while they are off, as in rules that were stored or signed without them.
  /** Keeps the machine from idle sleep while it works on mains power. */
  stayAwake: z.boolean().optional(),
  /** Work stops once the agent has sent and received this many GB in a calendar month. */
  traffic: z.number().min(0.001).max(1_000_000).optional(),
})
export type Rules = z.output<typeof rulesSchema>

/**
 * The reasons with which rules hold work back, each with its rule. `limitsTraffic` marks the rules whose violation can cost the
 * user money. CONTRIBUTING.md lists the steps for adding a rule.
 */
const RULE_REASONS = {
  'safety/hot': { rule: 'temperature' },
  'rules/hours': { rule: 'hours' },
  'rules/user-active': { rule: 'awayAfter' },
  'rules/touched': { rule: 'here' },
  'rules/input-unknown': { rule: 'here' },
  'rules/only-while-here': { rule: 'away' },
  'rules/program': { rule: 'programs' },
  'rules/battery-low': { rule: 'battery' },
  'rules/traffic-cap': { rule: 'traffic', limitsTraffic: true },
  'rules/metered': { rule: 'metered', limitsTraffic: true },
  'rules/processor-busy': { rule: 'processor' },
  'rules/network-busy': { rule: 'network' },
  'rules/memory-full': { rule: 'memory' },
} satisfies Record<`${'safety' | 'rules'}/${string}`, ReasonRule>
export type RuleReasonCode = keyof typeof RULE_REASONS

interface ReasonRule {
  readonly rule: keyof Rules
  readonly limitsTraffic?: boolean
}

/** Returns the rule behind a reason, or undefined if no rule of this version causes it. */
export function findReasonRule(code: string): ReasonRule | undefined {
  return RULE_REASONS[code as RuleReasonCode]
}

/** Named CPU shares, in percent. */
export const CPU_PERCENT_BY_PROFILE = { quiet: 25, normal: 50, full: 100 } as const
export type CpuUsageProfile = keyof typeof CPU_PERCENT_BY_PROFILE

export function profileForPercent(percent: number): CpuUsageProfile | null {
  const profiles = Object.keys(CPU_PERCENT_BY_PROFILE) as CpuUsageProfile[]
  return profiles.find((name) => CPU_PERCENT_BY_PROFILE[name] === percent) ?? null
}

/**
 * The percentage of all CPUs that tasks may use while the user overrides the rules. An override never raises a share: if the
 * rules allow none now, it takes their other share, or the smallest named one if they never allow work.
 * @param current the share that the rules allow now
 */
export function percentDuringOverride({ away, here }: Rules, current: number): number {
  return current || Math.max(away, here) || CPU_PERCENT_BY_PROFILE.quiet
}

/** Defaults for a machine with an interactive user. */
export const DEFAULT_RULES: Rules = {
  hours: [{ from: 0, to: MINUTES_PER_WEEK }],
  away: CPU_PERCENT_BY_PROFILE.normal,
  here: 0,
  awayAfter: 10,
  processor: 20,
  processorFor: 5,
  network: 1,
  networkFor: 5,
  memory: 80,
  battery: 30,
  temperature: 80,
  metered: 'wait',
  programs: [],
}

/** Defaults for an unattended machine: only the battery and temperature limits apply. */
export const UNATTENDED_RULES: Rules = {
  ...DEFAULT_RULES,
  away: CPU_PERCENT_BY_PROFILE.full,
  processor: null,
  network: null,
  memory: null,
  metered: 'work',
}
