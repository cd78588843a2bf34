/** What the facts say, derived from the agent's data. */
import type { SignalsView, StoryEventView } from '@askee/client'

/** The layers that keep a task from both files and the network, on Linux, Windows and macOS. Landlock leaves UDP open. */
const SEALING_LAYERS = ['seccomp', 'app-container', 'sandbox']

/** What the operating system denies a task that has broken out of its engine. */
export function findDenied(tier: string, layers: readonly string[]): { files: boolean; network: boolean } {
  const network = tier === 'contained' || layers.some((name) => SEALING_LAYERS.includes(name))
  return { files: network || layers.includes('landlock'), network }
}

/** Whether the user counts as away, as the governor decides it, and from when. */
export function findPresence(
  input: SignalsView['input'],
  awayAfterMinutes: number,
  now: number,
): { state: 'here' | 'away' | 'unattended' | 'unknown'; awayAt: number } {
  if (typeof input !== 'number') return { state: input === null ? 'unknown' : 'unattended', awayAt: 0 }
  const awayAt = input + awayAfterMinutes * 60_000
  return { state: now < awayAt ? 'here' : 'away', awayAt }
}

export type VoteState = 'assigned' | 'committed' | 'unused' | 'same' | 'other'

/**
 * Each computer's vote in a task's story. The key null is the referee.
 * @param isReplaced whether the task's first result was corrected or withdrawn
 */
export function listVotes(
  events: readonly StoryEventView[],
  isReplaced: boolean,
): Map<string | null, VoteState> {
  const votes = new Map<string | null, VoteState>()
  for (const { type, node } of events) {
    const before = votes.get(node)
    const isJudged = before === 'same' || before === 'other'
    if (type === 'credited' || type === 'refereed') votes.set(node, 'same')
    else if (type === 'rejected' || type === 'accused') votes.set(node, 'other')
    else if (type === 'reopened' && isReplaced) {
      for (const [voter, vote] of votes) if (vote === 'same') votes.set(voter, 'unused')
    } else if (isJudged) continue
    else if (type === 'assigned') votes.set(node, 'assigned')
    else if (type === 'answered') votes.set(node, 'committed')
    else if (type === 'cancelled' && before === 'committed') votes.set(node, 'unused')
    else if (type === 'cancelled' || type === 'lost') votes.delete(node)
  }
  return votes
}
