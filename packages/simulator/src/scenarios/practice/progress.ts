import {
  type ConsentView,
  PRACTICE_STEPS,
  type PracticeStep,
  type PracticeView,
  type WorkStateView,
} from '@askee/client'

/** How many tiles count as having watched the work. */
const WATCHED_TILES = 24

type Progress = Pick<PracticeView, 'done' | 'work' | 'ended'>

/** Derives the practice's progress from what the volunteer reports. */
export function advanceProgress(
  before: Pick<PracticeView, 'done' | 'tiles'>,
  consent: Pick<ConsentView, 'phase' | 'textDigest'> | undefined,
  state: Pick<WorkStateView, 'state' | 'reasons' | 'running'>,
): Progress {
  const work = classifyWork(state)
  const happened: Record<PracticeStep, boolean> = {
    scan: consent !== undefined,
    agree: typeof consent?.textDigest === 'string',
    watch: before.tiles.filter(Boolean).length >= WATCHED_TILES,
    // Earlier input freezes tasks too, but the user has not yet been asked to watch for it.
    freeze: before.done.includes('watch') && work === 'frozen' && state.running.length > 0,
    revoke: consent?.phase === 'revoked',
  }
  return {
    done: PRACTICE_STEPS.filter((step) => happened[step] || before.done.includes(step)),
    work,
    ended: (['revoked', 'refused', 'expired'] as const).find((phase) => phase === consent?.phase) ?? null,
  }
}

function classifyWork({ state, reasons }: Pick<WorkStateView, 'state' | 'reasons'>): Progress['work'] {
  if (state === 'unused') return 'none'
  if (state === 'paused') return 'paused'
  const blocking = reasons.filter(({ action }) => action === 'freeze' || action === 'stop')
  if (blocking.length === 0) return 'working'
  return blocking.every(({ code }) => code === 'rules/touched') ? 'frozen' : 'held'
}
