/** Recognizes password guessing against WordPress by fixed thresholds, so that it needs no baseline. */
import type { Milliseconds, Timestamp } from '@askee/core'
import { DAY, HOUR } from '@askee/core/units'
import type { GuessingEpisode, LoginAttempt, LoginHistory } from './records.ts'

/** The period in which attempts are counted, and the pause that ends an episode. */
export const GUESSING_WINDOW: Milliseconds = HOUR
/** Maximum number of attempts in the window, which bounds the work for each attempt. */
const MAX_RECENT = 200
/** The attempts in the window that count as guessing. Apps also call xmlrpc.php, in bursts that look like failures. */
const MIN_ATTEMPTS = { 'wp-login.php': 20, 'xmlrpc.php': 100 } as const
/** A busy site has many typos, so failures must also outnumber successful logins by this factor. */
const MIN_FAILURES_PER_SUCCESS = 4
/** A successful login is suspicious if its address failed this often in an episode that ended less than a day before. */
const MIN_FAILURES_OF_SUSPECT = 10
const MAX_ADDRESSES = 100
const MAX_LOGINS = 10
const MAX_EPISODES = 20

type RecentAttempt = LoginHistory['recent'][number]

export function recordLoginAttempt(history: LoginHistory, attempt: LoginAttempt, at: Timestamp): void {
  const { recent, episodes } = history
  // Another log of the same site may start earlier than the previous one ended.
  while (recent.length >= MAX_RECENT || Math.abs(at - (recent[0]?.at ?? at)) > GUESSING_WINDOW) recent.shift()
  recent.push({ ...attempt, at, isCounted: false })
  if (attempt.outcome === 'accepted') {
    recordSuspiciousLogin(episodes, attempt.address, at)
    return
  }
  // A botnet shows in the site's attempts, and a single guesser on a busy site in those of its address.
  const ofSite = recent.filter(({ script }) => script === attempt.script)
  const guesses =
    findGuesses(ofSite, attempt) ??
    findGuesses(
      ofSite.filter(({ address }) => address === attempt.address),
      attempt,
    )
  for (const guess of guesses ?? []) if (!guess.isCounted) countGuess(episodes, guess)
}

function findGuesses(
  attempts: readonly RecentAttempt[],
  { script }: LoginAttempt,
): RecentAttempt[] | undefined {
  const failures = attempts.filter(({ outcome }) => outcome !== 'accepted')
  const successes = attempts.length - failures.length
  const minimum = Math.max(MIN_ATTEMPTS[script], MIN_FAILURES_PER_SUCCESS * successes)
  return failures.length >= minimum ? failures : undefined
}

function countGuess(episodes: GuessingEpisode[], guess: RecentAttempt): void {
  const { script, address, outcome, at } = guess
  guess.isCounted = true
  const episode =
    episodes.findLast(
      (one) =>
        one.script === script && at >= one.since - GUESSING_WINDOW && at <= one.until + GUESSING_WINDOW,
    ) ?? addEpisode(episodes, guess)
  episode.since = Math.min(episode.since, at)
  episode.until = Math.max(episode.until, at)
  episode.attempts++
  if (outcome === 'blocked') episode.blocked++
  const { addresses } = episode
  const known = addresses.find((one) => one.address === address)
  if (known !== undefined) {
    known.attempts++
    return
  }
  if (addresses.length >= MAX_ADDRESSES) {
    const rarest = addresses.reduce((a, b) => (b.attempts < a.attempts ? b : a))
    addresses.splice(addresses.indexOf(rarest), 1)
    episode.hasMoreAddresses = true
  }
  addresses.push({ address, attempts: 1 })
}

function addEpisode(episodes: GuessingEpisode[], { script, at }: RecentAttempt): GuessingEpisode {
  if (episodes.length >= MAX_EPISODES) {
    // An episode with a successful login matters most, so it is evicted last.
    const harmless = episodes.findIndex(({ logins }) => logins.length === 0)
    episodes.splice(Math.max(0, harmless), 1)
  }
  const counts = { attempts: 0, blocked: 0, addresses: [], hasMoreAddresses: false, logins: [] }
  const episode = { script, since: at, until: at, ...counts }
  episodes.push(episode)
  return episode
}

function recordSuspiciousLogin(episodes: readonly GuessingEpisode[], address: string, at: Timestamp): void {
  const episode = episodes.findLast(
    ({ since, until, addresses }) =>
      at >= since &&
      at - until < DAY &&
      addresses.some((one) => one.address === address && one.attempts >= MIN_FAILURES_OF_SUSPECT),
  )
  if (episode !== undefined && episode.logins.length < MAX_LOGINS) episode.logins.push({ address, at })
}
