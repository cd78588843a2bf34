import { CORE_STEP_COUNT, DESIGN_STEPS } from '@askee/client'
import type { Frame } from './story.ts'

/** The time to take in a picture, and to read a letter at about 190 words a minute. */
const FRAME_MS = { base: 1500, perLetter: 55 }
const LETTERS_PER_IDEOGRAPH = 3

/** Returns how long to show a frame, in milliseconds. @param text what the viewer has not read yet */
export function estimateReadingTime(text: string): number {
  const letters = text.replace(/\p{Script=Han}/gu, ' '.repeat(LETTERS_PER_IDEOGRAPH)).length
  return FRAME_MS.base + FRAME_MS.perLetter * letters
}

/** Whether a chapter is played only on request. */
export function isOptional(chapter: number): boolean {
  return chapter >= CORE_STEP_COUNT && chapter < DESIGN_STEPS.length
}

/** Returns the index of the next or previous frame to show. From outside the optional chapters it skips them, but never a failure. */
export function findAdjacentFrame(
  frames: readonly Frame[],
  index: number,
  direction: 1 | -1,
): number | undefined {
  const isInside = isOptional(frames[index]?.chapter ?? 0)
  for (let at = index + direction; at >= 0 && at < frames.length; at += direction) {
    const { chapter, caption } = frames[at] as Frame
    if (isInside || !isOptional(chapter) || (caption?.type === 'step' && !caption.step.passed)) return at
  }
  return undefined
}
