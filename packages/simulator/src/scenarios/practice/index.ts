/** The practice project: a real invitation and real jobs between two temporary agents. */
import { type ControlClient, type PracticeRequest, type PracticeView, TRIAL_CHOICES } from '@askee/client'
import type { Milliseconds, Timers } from '@askee/core'
import { MINUTE } from '@askee/core/units'
import { percentDuringOverride, type Rules, UNATTENDED_RULES } from '@askee/idle/governor/rules'
import { drawPictures, KIND, TILES, type Tile } from './picture.ts'
import { advanceProgress } from './progress.ts'

const POLL_INTERVAL: Milliseconds = 200
/** A practice that the user has abandoned ends after this time. */
const MAX_DURATION: Milliseconds = 20 * MINUTE

interface PracticeComponents {
  readonly project: ControlClient
  readonly volunteer: ControlClient
  readonly timers: Timers
  /** Receives each change, with the tile that caused it. */
  readonly onChange: (view: PracticeView, tile?: Tile) => void
}

/**
 * Invites, draws, and reports the progress until the consent has ended. The caller then stops the agents.
 * @param rules the user's own, of which the CPU share and the temperature limit apply
 */
export async function runPractice(
  { project, volunteer, timers, onChange }: PracticeComponents,
  { name, purpose, input, rules }: PracticeRequest & Pick<PracticeView, 'input'> & { rules: Rules },
): Promise<void> {
  const share = percentDuringOverride(rules, 0)
  // With a share for `here`, input freezes tasks for seconds instead of minutes.
  const relaxed = { away: share, here: share, battery: null, temperature: rules.temperature }
  await volunteer.setRules({ rules: { ...UNATTENDED_RULES, ...relaxed } })
  const { code } = await project.createInvitation({ name, purpose, kinds: [KIND], ...TRIAL_CHOICES })
  const tiles = Array<number>(TILES).fill(0)
  let view: PracticeView = { name, code, consent: '', input, tiles, done: [], work: 'none', ended: null }
  const update = (change: Partial<PracticeView>, tile?: Tile): void => {
    const next = { ...view, ...change }
    if (view.ended !== null || JSON.stringify(next) === JSON.stringify(view)) return
    view = next
    onChange(view, tile)
  }
  const draw = async (): Promise<void> => {
    for await (const tile of drawPictures(project, purpose))
      update({ tiles: view.tiles.with(tile.index, tile.picture) }, tile)
  }
  const follow = async (): Promise<void> => {
    while (view.ended === null) {
      const [[consent], state] = await Promise.all([volunteer.consents('all'), volunteer.state()])
      update({ ...advanceProgress(view, consent, state), consent: consent?.id ?? '' })
      await timers.sleep(POLL_INTERVAL)
    }
  }
  onChange(view)
  const cancel = timers.after(MAX_DURATION, () => update({ ended: 'expired' }))
  await Promise.race([draw(), follow()]).finally(cancel)
}
