import type { ZoneNoticesView } from '@askee/client'
import type { Command } from 'commander'
import { formatCount } from '../../terminal/count.ts'
import { makeCommandsPasteable } from '../../terminal/hints.ts'
import { printResult } from '../../terminal/output.ts'
import { formatTable } from '../../terminal/table.ts'
import { formatUtcMinute } from '../../terminal/time.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'
import { selectJobs } from '../jobs/job-selection.ts'

const MAX_PRINTED = 50
const MAX_IN_JSON = 100_000
const REQUESTER = "its whole id, from 'askee status' on that computer"
const EFFECTS = {
  isolated: 'isolated',
  quarantined: 'quarantined',
  audited: 'audited more often',
  none: 'it is this node',
} as const

export function createNoticesCommand(): Command {
  return createClientCommand('notices')
    .description('list the requesters that you follow, and the nodes that requesters have excluded')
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
    source === 'own' ? 'this node' : `${issuer.slice(-8)} (${source})`,
    formatUtcMinute(until),
    EFFECTS[effect],
  ])
  lines.push('', total === 0 ? 'no notices' : formatTable(['node', 'zone', 'by', 'until', 'here'], rows))
  if (total > rows.length) lines.push(`and ${total - rows.length} more: askee trust notices --json`)
  return lines.join('\n')
}

export function createFollowCommand(): Command {
  return createClientCommand('follow')
    .description('quarantine the nodes that another requester finds lying, until they pass audits here')
    .argument('<requester>', REQUESTER)
    .action(async (requester: string, options: ClientOptions) => {
      await createClient(options).follow(requester)
      const text = `following ${requester}: a node that it finds lying gets no work here until it passes audits`
      printResult(options, { requester, followed: true }, text)
    })
}

export function createUnfollowCommand(): Command {
  return createClientCommand('unfollow')
    .description('stop following a requester, and end the quarantines that it caused')
    .argument('<requester>', REQUESTER)
    .action(async (requester: string, options: ClientOptions) => {
      await createClient(options).unfollow(requester)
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
