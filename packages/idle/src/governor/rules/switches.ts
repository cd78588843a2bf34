import { CPU_PERCENT_BY_PROFILE, DEFAULT_RULES, type Rules } from './rules.ts'

const { quiet: QUIET, normal: NORMAL } = CPU_PERCENT_BY_PROFILE
/** The battery limit that means no work on battery. */
const MAINS_ONLY = 100

/** One-click settings that tighten the user's rules without replacing them. */
export interface RuleSwitches {
  readonly quiet?: boolean | undefined
  readonly pluggedInOnly?: boolean | undefined
}

/** Which switches these rules satisfy. */
export function readRuleSwitches({ away, here, battery }: Rules): { quiet: boolean; pluggedInOnly: boolean } {
  return { quiet: Math.max(away, here) <= QUIET, pluggedInOnly: battery === MAINS_ONLY }
}

export function applyRuleSwitches(rules: Rules, { quiet, pluggedInOnly }: RuleSwitches): Rules {
  return {
    ...rules,
    ...(quiet && { away: Math.min(rules.away, QUIET), here: Math.min(rules.here, QUIET) }),
    ...(pluggedInOnly && { battery: MAINS_ONLY }),
  }
}

/** The rules that must change when the user turns off a switch that the rules themselves satisfy. */
export function relaxForSwitches(rules: Rules, change: RuleSwitches): Partial<Rules> {
  const { quiet, pluggedInOnly } = readRuleSwitches(rules)
  const share = rules.away === 0 && rules.here > 0 ? 'here' : 'away'
  return {
    ...(change.quiet === false && quiet && { [share]: NORMAL }),
    ...(change.pluggedInOnly === false && pluggedInOnly && { battery: DEFAULT_RULES.battery }),
  }
}
