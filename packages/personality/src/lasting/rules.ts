import { mergeSpans, type Rules, totalMinutes } from '@askee/governor/rules'

const NONE = Number.POSITIVE_INFINITY

/** The rules under which `next` allows something that `current` forbids, by their names in a rules file. */
export function listWiderRules(current: Rules, next: Rules): string[] {
  const isHigher = (rule: 'processor' | 'network' | 'memory' | 'temperature' | 'traffic'): boolean =>
    (next[rule] ?? NONE) > (current[rule] ?? NONE)
  const isSooner = (rule: 'processor' | 'network'): boolean =>
    current[rule] !== null && next[`${rule}For`] < current[`${rule}For`]
  const isWider = {
    hours: totalMinutes(mergeSpans([...current.hours, ...next.hours])) > totalMinutes(current.hours),
    away: next.away > current.away,
    here: next.here > current.here,
    'away after':
      (next.awayAfter < current.awayAfter && next.away > current.here) ||
      (next.awayAfter > current.awayAfter && next.here > current.away),
    processor: isHigher('processor') || isSooner('processor'),
    network: isHigher('network') || isSooner('network'),
    memory: isHigher('memory'),
    battery: (next.battery ?? 0) < (current.battery ?? 0),
    temperature: isHigher('temperature'),
    metered: next.metered === 'work' && current.metered === 'wait',
    'not beside': current.programs.some((name) => !next.programs.includes(name)),
    'stay awake': next.stayAwake === true && current.stayAwake !== true,
    traffic: isHigher('traffic'),
  }
  return Object.entries(isWider).flatMap(([name, applies]) => (applies ? name : []))
}
