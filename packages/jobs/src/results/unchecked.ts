/**
 * Judges the results that arrived after their sender had ended, as that would have done. The campaign's label `unchecked`
 * says what was sent, and a reader on the sender's computer stores the verdicts for all others.
 */
import { existsSync } from 'node:fs'
import { basename, resolve } from 'node:path'
import { buffer } from 'node:stream/consumers'
import type { CampaignSummaryView, RejectionView, SenderView } from '@askee/client'
import { AskeeError, errorCode } from '@askee/core'
import { escapeTerminalText } from '@askee/core/text'
import type { TaskReport } from '@askee/wasi'
import type { OutputChunks } from '../campaign/collect.ts'
import type { JobHost } from '../host.ts'
import { CommonFiles } from '../inputs/common-files.ts'
import { readCallObservations } from '../python/answers.ts'
import type { StoredPart } from './archive.ts'
import { withOutcome } from './fetch.ts'
import { describeFailure, ignoreAcceptedExitCode } from './outputs.ts'
import { findInode, type Observation, observe, UNREAD_PIPE } from './reports.ts'
import { selectSetVariables, UnsentPaths } from './unsent-paths.ts'

type Campaign = Pick<CampaignSummaryView, 'id' | 'job'>
type Host = Pick<JobHost, 'annotateCampaign' | 'output' | 'overview' | 'results' | 'taskNames'>

interface Finding {
  /** The place of a function's call in its task. */
  readonly call?: number
  readonly report: TaskReport
  readonly created: readonly string[]
}

/** Returns a host whose streams of results have the verdicts on these campaigns. */
export function checkWhileReading<T extends Host>(host: T, campaigns: readonly Campaign[]): T {
  const checks = new Map(campaigns.map((campaign) => [campaign.id, LateCheck.of(host, campaign)]))
  const results: Host['results'] = async function* (id, ...options) {
    for await (const line of host.results(id, ...options)) {
      const check = checks.get(id)
      if (check && line.type === 'over' && checks.delete(id)) await check.conclude()
      if (check === undefined || line.type !== 'accepted' || line.rejections) yield line
      else {
        const rejections = await check.judge(line.index, line.digest, line.trap, line.output)
        yield rejections.length === 0 ? line : { ...line, rejections }
      }
    }
  }
  return { ...host, results }
}

/** Like {@link checkWhileReading}, without waiting for further results. */
export async function checkFinishedResults(host: Host, campaigns: readonly Campaign[]): Promise<void> {
  for (const campaign of campaigns) {
    const check = LateCheck.of(host, campaign)
    if (check === undefined) continue
    const { state, tasks } = await host.overview(campaign.id)
    for (const { index, result, rejections } of tasks)
      if (result && !rejections) await check.judge(index, result.output, result.trap)
    if (state !== 'running') await check.conclude()
  }
}

/**
 * For the agent, which must not reveal which files exist on its computer.
 * @throws AskeeError `job/unchecked` if one of these results needs a verdict
 */
export async function assertChecked(part: StoredPart): Promise<void> {
  const sender = part.campaign.job?.unchecked
  if (!sender || !('tasks' in part)) return
  const { sliceOutput } = await import('@askee/wasi')
  for (const index of part.names.keys()) {
    const { result, rejections } = part.tasks[index] ?? {}
    const source = result && !rejections && (await part.open(result.output))
    if (!source) continue
    const findings = await readFindings(part.campaign, sender, sliceOutput(source).read(), result.trap)
    if (findings.length > 0) throw createUncheckedError(part.campaign, sender)
  }
}

class LateCheck {
  readonly #host: Host
  readonly #campaign: Campaign
  readonly #sender: SenderView
  #prepared: ReturnType<typeof prepare> | undefined

  /** Returns undefined if the campaign needs no check. */
  static of(host: Host, campaign: Campaign): LateCheck | undefined {
    const sender = campaign.job?.unchecked
    return sender ? new LateCheck(host, campaign, sender) : undefined
  }

  private constructor(host: Host, campaign: Campaign, sender: SenderView) {
    this.#host = host
    this.#campaign = campaign
    this.#sender = sender
  }

  /**
   * Stores and returns the reasons to reject a result.
   * @param inline its output in base64, if that is at hand
   * @throws AskeeError `job/unchecked` if only another computer can decide that
   */
  async judge(task: number, digest: string, trap: string | null, inline?: string | null) {
    const [host, campaign, sender] = [this.#host, this.#campaign, this.#sender]
    async function* read(): OutputChunks {
      yield* typeof inline === 'string'
        ? [Buffer.from(inline, 'base64')]
        : await host.output(campaign.id, digest)
    }
    const findings = await readFindings(campaign, sender, read(), trap)
    if (findings.length === 0) return []
    this.#prepared ??= prepare(host, campaign, sender)
    const { paths, rows } = await this.#prepared
    const { input = null, cells = [] } = rows?.rows[task] ?? {}
    const files = {
      input: input && resolve(sender.root, input),
      own: [...(input ? [input, basename(input)] : []), ...cells],
      itemFolders: new Map(sender.itemFolders),
    }
    const rejections = findings.flatMap(({ report, created, ...place }): RejectionView[] => {
      const reason = report.readEmptyInput ? UNREAD_PIPE : paths.judge(report, { ...files, created })
      return reason === undefined ? [] : [{ ...place, reason }]
    })
    if (rejections.length > 0)
      await host.annotateCampaign(campaign.id, { rejections: rejections.map((one) => ({ ...one, task })) })
    return rejections
  }

  async conclude(): Promise<void> {
    await this.#host.annotateCampaign(this.#campaign.id, { job: { unchecked: null } })
  }
}

async function prepare(host: Host, campaign: Campaign, sender: SenderView) {
  const { root, type, folder, files, absoluteFiles, sent = [], withheld = [], absent } = sender
  if (findInode(root) !== sender.inode) throw createUncheckedError(campaign, sender)
  const { outputDir } = campaign.job ?? {}
  const isFunction = sender.isFromPython === true
  // The files were checked when they were sent, and some may have been deleted since.
  const isPresent = (name: string): boolean =>
    (!isFunction && /[*?[{]/.test(name)) || existsSync(resolve(root, name))
  const init = {
    names: files.filter(isPresent),
    absolute: absoluteFiles?.filter(isPresent),
    code: sender.code?.filter(({ source }) => existsSync(source)) ?? [],
    outputDir,
    isFunction,
    hasBaseNames: isFunction && type === 'program',
    followLinks: true,
  }
  const common = await CommonFiles.find(init, { root, emit: () => {}, usesStdio: false })
  const { rows } = await host.taskNames(campaign.id)
  return { paths: new UnsentPaths(root, common, { type, folder, sent, withheld }, absent), rows }
}

/** Returns what a successful task, or each of its successful calls, may have lacked. */
async function readFindings(
  { job }: Campaign,
  { type, variables, modules = [], hasUnreadPipe }: SenderView,
  output: OutputChunks,
  trap: string | null,
): Promise<Finding[]> {
  let observations: (Observation & { call?: number })[]
  try {
    observations =
      type === 'function'
        ? await readCallObservations(await buffer(output), trap)
        : await withOutcome({ format: 'program' }, output, trap, (outcome) =>
            ignoreAcceptedExitCode(describeFailure(outcome), job?.okExit) === null
              ? [observe(outcome.output)]
              : [],
          )
  } catch (error) {
    // Every reader reports an output that is malformed or lost.
    if (['wasi/output', 'control/not-found'].includes(errorCode(error) ?? '')) return []
    throw error
  }
  return observations.flatMap<Finding>(
    ({ report: { missed = [], listed = [], moved = [], ...others } = {}, ...rest }) => {
      // What a loaded module has read during its import, as in `config=NAME`, arrives in a task among its values.
      const names = (others.variables ?? []).flatMap((reading) => {
        const [name = '', module = ''] = reading.split('=').reverse()
        return modules.includes(module) ? [] : [name]
      })
      if (hasUnreadPipe && others.readEmptyInput) return [{ ...rest, report: { readEmptyInput: true } }]
      const report = { missed, listed, moved, variables: selectSetVariables(names, variables) }
      return Object.values(report).some(({ length }) => length > 0) ? [{ ...rest, report }] : []
    },
  )
}

function createUncheckedError({ id, job }: Campaign, { root }: SenderView): AskeeError {
  const command = `askee results ${(job?.id ?? id).slice(0, 12)}`
  return new AskeeError(
    'job/unchecked',
    `tasks have looked for files or variables, and only the computer that sent the job from ${escapeTerminalText(root)} can check whether they lacked any. Let the command or script there finish, or run there: ${command}. If that folder has moved, repeat the command or script in its new place`,
  )
}
