import { rm } from 'node:fs/promises'
import {
  createControlClient,
  type PracticeRequest,
  type PracticeView,
  type WorkStateView,
} from '@askee/client'
import { AskeeError, errorText, ListenerSet, type Startable } from '@askee/core'
import type { AgentContext } from '../../runtime/context.ts'
import type { GovernorService } from '../governor/service.ts'
import { type PracticeProcess, spawnPractice } from './process.ts'

/** Runs at most one practice project. `stop` ends it, and forgets its outcome. */
export interface PracticeService extends Startable {
  view(): PracticeView | null
  tile(index: number): string | undefined
  /** @throws AskeeError `control/practice` */
  begin(request: PracticeRequest): Promise<PracticeView>
  reportInput(): void
  /** Records the consent's ID, which the client uses before the practice's process has reported it. */
  setConsent(id: string): void
  /** Calls `use` with the temporary volunteer's socket. The end of the consent does not cut the call off. */
  withVolunteer<T>(use: (socket: string) => Promise<T>): Promise<T>
  onChange(listener: () => void): () => void
}

export function createPracticeService(
  { init, paths, timers, logger }: Pick<AgentContext, 'init' | 'paths' | 'timers' | 'logger'>,
  { rulesService, state, onState }: GovernorService,
): PracticeService {
  const directory = paths.practice
  const listeners = new ListenerSet<[]>()
  const tiles = new Map<number, string>()
  let view: PracticeView | null = null
  let current: { readonly child: PracticeProcess; readonly removed: Promise<void> } | undefined
  let ending: PracticeView['ended'] | 'stopped' = null
  let calls: Promise<unknown> = Promise.resolve()

  const publish = (next: PracticeView | null): void => {
    view = next
    if (next === null) tiles.clear()
    listeners.emit()
  }
  const removeFiles = (): Promise<void> =>
    rm(directory, { recursive: true, force: true, maxRetries: 5 }).catch((error: unknown) =>
      logger.warn({ error: errorText(error) }, "the practice project's files could not be removed"),
    )

  function launch(request: PracticeRequest): NonNullable<typeof current> {
    if (init.practiceProgram === undefined)
      throw new AskeeError('control/practice', 'this agent has no practice project')
    ending = null
    publish(null)
    const input = typeof rulesService.signals().input === 'number' ? 'system' : 'window'
    const setup = {
      ...request,
      directory,
      input,
      executor: init.executor,
      rules: rulesService.rules(),
    } as const
    const child = spawnPractice(init.practiceProgram, setup, timers, ({ view: next, tile }) => {
      if (tile !== undefined) tiles.set(tile.index, tile.pixels)
      publish({ ...next, consent: view?.consent || next.consent, ended: null })
      ending ??= next.ended
      if (next.ended !== null) void calls.then(child.stop)
    })
    const follow = createPauseFollower(child)
    const unsubscribe = onState(follow)
    follow(state())
    const removed = child.exited.then(async (why) => {
      unsubscribe()
      if (ending === null) logger.warn({ error: why }, 'the practice project failed')
      ending ??= 'failed'
      await removeFiles()
      current = undefined
      publish(view === null || ending === 'stopped' ? null : { ...view, work: 'none', ended: ending })
    })
    return { child, removed }
  }

  return {
    view: () => view,
    tile: (index) => tiles.get(index),
    async begin(request) {
      if (ending !== null) await current?.removed
      current ??= launch(request)
      const first = await current.child.started
      return view ?? first.view
    },
    setConsent: (consent) => publish(view && { ...view, consent }),
    reportInput: () => current?.child.reportInput(),
    async withVolunteer(use) {
      if (current === undefined || ending !== null)
        throw new AskeeError('invitation/expired', 'This practice has ended. Start it again in the window.')
      const call = current.child.started.then(({ socket }) => use(socket))
      calls = Promise.allSettled([calls, call]).then(() => undefined)
      return call
    },
    onChange: listeners.add,
    // A power cut may have left files.
    start: removeFiles,
    async stop() {
      if (current === undefined) return view === null ? undefined : publish(null)
      ending = 'stopped'
      current.child.stop()
      await current.removed
    },
  }
}

/** Returns a listener that pauses the practice while the user's own agent is paused. If that fails, it ends the practice. */
function createPauseFollower(child: PracticeProcess): (state: WorkStateView) => void {
  let wasPaused = false
  let applied: Promise<unknown> = Promise.resolve()
  return ({ reasons }) => {
    const isPaused = reasons.some(
      ({ source, action }) => ['person', 'stop'].includes(source) && action !== 'work',
    )
    if (isPaused === wasPaused) return
    wasPaused = isPaused
    applied = applied
      .then(async () => {
        const volunteer = createControlClient((await child.started).socket)
        await (isPaused ? volunteer.pause({ until: 'resumed' }) : volunteer.resumeWork())
      })
      .catch(child.stop)
  }
}
