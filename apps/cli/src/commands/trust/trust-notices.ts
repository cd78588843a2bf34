import type { ControlClient, ZoneNoticesView } from '@askee/client'
import { selectJobs } from '@askee/client'
import { shortNodeId } from '@askee/core/text'
import type { Command } from 'commander'
import { usageError } from '../../exit.ts'
import { formatCount } from '../../terminal/count.ts'
import { makeCommandsPasteable } from '../../terminal/hints.ts'
import { printResult } from '../../terminal/output.ts'
import { formatTable } from '../../terminal/table.ts'
import { formatUtcMinute } from '../../terminal/time.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'

const MAX_PRINTED = 50
const MAX_IN_JSON = 100_000
const REQUESTER =
  "its id, from 'askee status' on that computer, or the short id in a warning or in 'askee trust notices'"
const SHORT_ID_LENGTH = 8
/** No whole id is shorter. */
const MIN_ID_LENGTH = 46
const EFFECTS = {
  isolated: 'isolated',
  quarantined: 'quarantined',
  audited: 'audited more often',
  none: 'it is this computer',
} as const

export function createNoticesCommand(): Command {
  return createClientCommand('notices')
    .description('list the projects that you follow, and the computers that projects have excluded')
    .action(async (options: ClientOptions) => {
      const view = await createClient(options).zoneNotices(options.json === true ? MAX_IN_JSON : MAX_PRINTED)
      printResult(options, view, () => makeCommandsPasteable(formatNotices(view)))
    })
}

function formatNotices({ following, notices, total }: ZoneNoticesView): string {
  const lines = following.map(
    ({ requester, source }) =>
      `following ${requester}${source === 'fleet' ? " (by the fleet's policy)" : ''}`,
  )
  if (lines.length === 0) lines.push('following nobody: askee trust follow ID')
  const rows = notices.map(({ node, zone, issuer, source, until, effect }) => [
    node,
    zone,
    source === 'own' ? 'this computer' : `${shortNodeId(issuer)} (${source})`,
    formatUtcMinute(until),
    EFFECTS[effect],
  ])
  lines.push('', total === 0 ? 'no notices' : formatTable(['computer', 'zone', 'by', 'until', 'here'], rows))
  if (total > rows.length) lines.push(`and ${total - rows.length} more: askee trust notices --json`)
  return lines.join('\n')
}

/** Expands the end of the id of an issuer or a followed requester. Other text is left for the agent to judge. */
async function expandRequesterId(client: ControlClient, given: string): Promise<string> {
  const end = given.slice(given.lastIndexOf('…') + 1)
  if (end.length < SHORT_ID_LENGTH || end.length >= MIN_ID_LENGTH) return given
  const { following, notices } = await client.zoneNotices(MAX_IN_JSON)
  const known = new Set([
    ...following.map(({ requester }) => requester),
    ...notices.map(({ issuer }) => issuer),
  ])
  const [match = given, ...others] = [...known].filter((id) => id.endsWith(end))
  if (others.length > 0)
    throw usageError(
      `the ids of ${others.length + 1} projects end in ${end}. Ask the project for its whole id`,
    )
  return match
}

export function createDismissCommand(): Command {
  return createClientCommand('dismiss')
    .description("hide other projects' present warnings about your volunteers")
    .action(async (options: ClientOptions) => {
      await createClient(options).dismissWarnings()
      const text = 'the warnings are hidden. Their notices keep their effect: askee trust notices'
      printResult(options, { dismissed: true }, makeCommandsPasteable(text))
    })
}

export function createFollowCommand(): Command {
  return createClientCommand('follow')
    .description('quarantine the computers that another project finds lying, until they pass audits here')
    .argument('<project>', REQUESTER)
    .action(async (given: string, options: ClientOptions) => {
      const client = createClient(options)
      const requester = await expandRequesterId(client, given)
      await client.follow(requester)
      const text = `following ${requester}: a computer that it finds lying gets no work here until it passes audits`
      printResult(options, { requester, followed: true }, text)
    })
}

export function createUnfollowCommand(): Command {
  return createClientCommand('unfollow')
    .description('stop following a project, and end the quarantines that it caused')
    .argument('<project>', REQUESTER)
    .action(async (given: string, options: ClientOptions) => {
      const client = createClient(options)
      const requester = await expandRequesterId(client, given)
      await client.unfollow(requester)
      printResult(options, { requester, followed: false }, `no longer following ${requester}`)
    })
}

export function createPublishCommand(): Command {
  return createClientCommand('publish')
    .description(
      "publish a job's proofs of wrong results; they reveal its program and the disputed inputs to anybody",
    )
    .argument('<job>', 'its id, a prefix of the id, or its name, which covers all its parts')
    .action(async (campaign: string, options: ClientOptions) => {
      const client = createClient(options)
      const named = selectJobs(await client.campaigns(), [campaign], 'none').flatMap((job) => job.named)
      const all = await Array.fromAsync(named, ({ id }) => client.publishProofs(id))
      const result = {
        campaign: all[0]?.campaign,
        published: all.flatMap(({ published }) => published),
        withheld: all.flatMap(({ withheld }) => withheld),
      }
      const lines = [
        `published ${formatCount(result.published.length, 'proof')}; later ones of this job follow automatically`,
        ...result.withheld.map(
          (node) => `withheld  ${node}: its consent does not allow it, or the proof is too old or too large`,
        ),
      ]
      printResult(options, result, lines.join('\n'))
    })
}
