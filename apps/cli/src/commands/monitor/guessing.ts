import type { GuessingReport } from '@askee/behavior/monitor'
import { formatCount } from '../../terminal/count.ts'
import { escapeTerminalText } from '../../terminal/output.ts'
import { formatUtcMinute } from '../../terminal/time.ts'

const MAX_ADDRESSES = 3

export function summarizeGuessing(episodes: readonly GuessingReport[]): string {
  if (episodes.length === 0) return 'no password guessing found'
  const hasFailedLogins = episodes.some(({ script }) => script === 'wp-login.php')
  return hasFailedLogins ? 'PASSWORD GUESSING' : 'LIKELY PASSWORD GUESSING'
}

/** Formats a site's periods of password guessing, the latest first. */
export function formatGuessing(episodes: readonly GuessingReport[]): string[] {
  if (episodes.length === 0) return []
  return [...episodes.toReversed().flatMap(formatEpisode), '  What to do: askee help operators/web-logs']
}

function formatEpisode(episode: GuessingReport): string[] {
  const { script, since, until, attempts, blocked, logins } = episode
  const what = script === 'wp-login.php' ? 'failed logins at' : 'POST requests to'
  const details = [
    formatAddresses(episode),
    ...(blocked > 0 ? [`The server refused ${blocked} of these requests.`] : []),
    ...(script === 'xmlrpc.php' && blocked < attempts
      ? ['Each can try a password, and the log does not show whether it was right. Apps also use this file.']
      : []),
    ...logins.map(
      ({ address, at }) =>
        `A PASSWORD MAY BE KNOWN: at ${formatUtcMinute(at)}, ${address} got the redirect that follows a successful login.`,
    ),
  ]
  return [
    `  ${attempts} ${what} ${script} from ${formatUtcMinute(since)} to ${formatUtcMinute(until)}`,
    ...details.map((line) => `    ${escapeTerminalText(line)}`),
  ]
}

function formatAddresses({ addresses, hasMoreAddresses }: GuessingReport): string {
  const count = `${hasMoreAddresses ? 'more than ' : ''}${formatCount(addresses.length, 'address', 'addresses')}`
  const busiest = addresses
    .slice(0, MAX_ADDRESSES)
    .map(({ address, attempts }) => `${address} (${hasMoreAddresses ? 'at least ' : ''}${attempts})`)
  return `From ${count}${addresses.length > MAX_ADDRESSES ? ', most often' : ''}: ${busiest.join(', ')}`
}
