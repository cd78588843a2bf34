import { execFile } from 'node:child_process'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { type UpdateStatusView, updateCheckSettingSchema } from '@askee/client'
import { errorText, type Milliseconds, type Startable } from '@askee/core'
import { DAY, HOUR } from '@askee/core/units'
import { openStateFile } from '@askee/data-directory'
import { z } from 'zod'
import type { AgentContext } from '../../runtime/context.ts'
import { readJsonFile } from '../../runtime/state-files.ts'

/** The delay between the agent's start and the first update check, which spawns a process and is not urgent. */
const FIRST_CHECK_DELAY: Milliseconds = 60_000
/** Above the limit of the signed metadata, from which the answer's upgrade steps come. */
const MAX_ANSWER_BYTES = 8 * 1024 ** 2

type CheckSchedule = NonNullable<UpdateStatusView['look']>

const foundSchema = z
  .object({
    newest: z.string().max(32),
    isNewer: z.boolean(),
    notes: z.string().max(2000),
    steps: z.string().max(MAX_ANSWER_BYTES).default(''),
    installs: z.boolean(),
  })
  .transform(({ notes, steps, ...found }) => ({ ...found, notes: `${notes}\n\n${steps}`.trim() }))
const problemSchema = z.object({ error: z.object({ message: z.string() }) })
/** The file that records why the last update failed and the previous version was kept. */
const failureSchema = z.object({ message: z.string().max(2000) })

/** Checks for and installs updates by running `askee update`. */
export interface UpdateService extends Startable {
  view(): UpdateStatusView
  /** Sets whether to check daily or never. */
  set(schedule: CheckSchedule): void
  /** Starts installing the newest version; the agent then restarts in that version. Errors are reported by `view`. */
  install(): void
}

/** Opens the update service, which runs the command in `init.updater`. If that command is unset, no update checks are made. */
export function openUpdateService(base: AgentContext): UpdateService {
  const { init, paths, timers, clock, logger } = base
  const file = openStateFile(base, 'updates', updateCheckSettingSchema)
  const stored = file.read()
  let schedule: CheckSchedule = stored === 'damaged' ? 'never' : (stored?.look ?? 'daily')
  let newest: UpdateStatusView['newest'] = null
  let problem = readJsonFile(join(paths.updates, 'failure.json'), failureSchema)?.message ?? null
  let isInstalling = false
  let checkedAt = Number.NEGATIVE_INFINITY
  let subscriptions: readonly (() => void)[] = []

  const run = (more: readonly string[], done: (answer: unknown) => void): void => {
    const [program = '', ...first] = init.updater ?? []
    const args = [...first, '--json', '--data', init.dataDirectory, '--control', paths.socket, ...more]
    execFile(program, args, { maxBuffer: MAX_ANSWER_BYTES, windowsHide: true }, (ended, stdout) => {
      let answer: unknown
      try {
        answer = JSON.parse(String(stdout))
      } catch (error) {
        // The command was killed or is missing, which the caller must learn too.
        answer = { error: { message: errorText(ended ?? error) } }
      }
      done(answer)
    }).unref()
  }
  const checkIfDue = (): void => {
    if (schedule === 'never' || clock.monotonic() - checkedAt < DAY) return
    checkedAt = clock.monotonic()
    run(['--check'], (answer) => {
      // The user turned checks off in the meantime.
      if (schedule === 'never') return
      const found = foundSchema.safeParse(answer).data
      // The user did not ask for this check, so an unreachable or invalid source is only logged.
      if (found === undefined) logger.info({ answer }, 'the check for updates failed')
      else if (found.isNewer) newest = { version: found.newest, notes: found.notes, installs: found.installs }
      else newest = null
    })
  }
  /** An interrupted update leaves copies of the keys, including those that were destroyed since. */
  const removeCopy = (name: 'trial' | 'before'): void => {
    try {
      rmSync(join(paths.updates, name), { recursive: true, force: true })
    } catch (error) {
      logger.warn({ error: errorText(error) }, 'a copy of the data could not be removed')
    }
  }
  return {
    view: () => ({ look: init.updater === undefined ? null : schedule, newest, isInstalling, problem }),
    set(next) {
      file.write({ look: next })
      schedule = next
      if (next === 'never') newest = null
      checkedAt = Number.NEGATIVE_INFINITY
      if (init.updater !== undefined) checkIfDue()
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
      removeCopy('trial')
      // Delayed, because this start may be the trial whose failure needs that copy.
      const cleanup = timers.after(HOUR, () => removeCopy('before'))
      subscriptions = [cleanup]
      if (init.updater === undefined) return
      subscriptions = [cleanup, timers.after(FIRST_CHECK_DELAY, checkIfDue), timers.every(HOUR, checkIfDue)]
    },
    async stop() {
      for (const cancel of subscriptions) cancel()
    },
  }
}
