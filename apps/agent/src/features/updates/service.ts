import { execFile } from 'node:child_process'
import { existsSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { type UpdateView, updateLookSchema } from '@askee/client'
import { errorText, type Milliseconds, type Startable } from '@askee/core'
import { z } from 'zod'
import type { AgentContext } from '../../runtime/context.ts'
import { stateFile } from '../../runtime/state-file.ts'

const HOUR: Milliseconds = 3_600_000
const DAY: Milliseconds = 24 * HOUR
/** So long after the start: it takes a process of its own, and nobody waits for it. */
const FIRST_LOOK: Milliseconds = 60_000
const MAX_ANSWER_BYTES = 64 * 1024

type Look = NonNullable<UpdateView['look']>

const foundSchema = z.object({
  newest: z.string().max(32),
  isNewer: z.boolean(),
  notes: z.string().max(2000),
  installs: z.boolean(),
})
const problemSchema = z.object({ error: z.object({ message: z.string() }) })

/** New versions of Askee, found and installed by the command that a person could type. */
export interface UpdateService extends Startable {
  view(): UpdateView
  /** Whether it looks once a day, or never. */
  set(look: Look): void
  /** Begins to install the newest; the agent starts again in it. `view` says what is in the way. */
  install(): void
}

/** @param base its `updater` is the command; without one there is nobody whose releases could be trusted */
export function openUpdateService(base: AgentContext): UpdateService {
  const { init, paths, timers, clock, logger } = base
  const file = stateFile(base, 'updates', updateLookSchema)
  const kept = file.read()
  let look: Look = kept === 'damaged' ? 'never' : (kept?.look ?? 'daily')
  let newest: UpdateView['newest'] = null
  let problem = lastFailure(join(paths.updates, 'failure.json'))
  let isInstalling = false
  let looked = Number.NEGATIVE_INFINITY
  let ends: readonly (() => void)[] = []

  const run = (more: readonly string[], done: (answer: unknown) => void): void => {
    const [program = '', ...first] = init.updater ?? []
    const args = [...first, '--json', '--data', init.dataDirectory, '--control', paths.socket, ...more]
    // It goes on while the agent starts again.
    execFile(program, args, { maxBuffer: MAX_ANSWER_BYTES, detached: true } as object, (ended, stdout) => {
      let answer: unknown
      try {
        answer = JSON.parse(String(stdout))
      } catch (error) {
        // It was killed, or is gone: whoever waits for it has to hear of that too.
        answer = { error: { message: errorText(ended ?? error) } }
      }
      done(answer)
    }).unref()
  }
  const lookNow = (): void => {
    if (look === 'never' || clock.monotonic() - looked < DAY) return
    looked = clock.monotonic()
    run(['--check'], (answer) => {
      // The person has said so meanwhile.
      if (look === 'never') return
      const found = foundSchema.safeParse(answer).data
      // A place that does not answer, or lies, is no news for a person who asked for nothing.
      if (found === undefined) logger.info({ answer }, 'new versions could not be looked for')
      else
        newest = found.isNewer
          ? { version: found.newest, notes: found.notes, installs: found.installs }
          : null
    })
  }
  return {
    view: () => ({ look: init.updater === undefined ? null : look, newest, isInstalling, problem }),
    set(next) {
      file.write({ look: next })
      look = next
      if (next === 'never') newest = null
      looked = Number.NEGATIVE_INFINITY
      if (init.updater !== undefined) lookNow()
    },
    install() {
      if (isInstalling || newest === null) return
      isInstalling = true
      problem = null
      run([], (answer) => {
        isInstalling = false
        problem = problemSchema.safeParse(answer).data?.error.message ?? null
      })
    },
    async start() {
      try {
        // A trial that was interrupted leaves a copy of keys, also of those that are destroyed by now.
        rmSync(join(paths.updates, 'trial'), { recursive: true, force: true })
      } catch (error) {
        logger.warn({ error: errorText(error) }, 'a copy of the data could not be removed')
      }
      if (init.updater === undefined) return
      ends = [timers.after(FIRST_LOOK, lookNow), timers.every(HOUR, lookNow)]
    },
    async stop() {
      for (const end of ends) end()
    },
  }
}

/** Why the agent went on in the version before. */
function lastFailure(path: string): string | null {
  if (!existsSync(path)) return null
  try {
    return z.object({ message: z.string().max(2000) }).parse(JSON.parse(readFileSync(path, 'utf8'))).message
  } catch {
    return null
  }
}
