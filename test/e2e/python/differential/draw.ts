import { type Random, shuffled } from '@askee/core'

export function pick<T>(random: Random, choices: readonly T[]): T {
  return choices[random.below(choices.length)] as T
}

export function pickSome<T>(random: Random, choices: readonly T[], count: number): T[] {
  return shuffled(choices, random).slice(0, count)
}

export function oneIn(random: Random, count: number): boolean {
  return random.below(count) === 0
}

/** Reads a list such as `7,20-29`. */
export function parseSeeds(text: string): number[] {
  return text.split(',').flatMap((range) => {
    const [first = 0, last = first] = range.split('-').map(Number)
    return Array.from({ length: last - first + 1 }, (_, i) => first + i)
  })
}
