import { AskeeError, type CampaignId } from '@askee/core'

/** The fields used to look up a campaign and to name it in errors. */
export interface CampaignLookupFields {
  readonly signed: { readonly id: CampaignId; readonly manifest: { readonly purpose: string } }
}

/** Minimum length of an id prefix. A shorter one is probably a typo. */
const MIN_PREFIX_LENGTH = 4
/** Maximum number of matches listed in an error. */
const MAX_LISTED = 5
const LISTED_ID_LENGTH = 12

/**
 * Finds a campaign by its id or a unique prefix of it.
 * @throws AskeeError `compute/unknown-campaign`, `compute/ambiguous-campaign`
 */
export function findCampaign<C extends CampaignLookupFields>(
  campaigns: ReadonlyMap<CampaignId, C>,
  id: string,
): C {
  const exact = campaigns.get(id as CampaignId)
  if (exact !== undefined) return exact
  const isShort = id.length < MIN_PREFIX_LENGTH
  const matches = isShort ? [] : [...campaigns.values()].filter(({ signed }) => signed.id.startsWith(id))
  if (matches[0] === undefined) {
    const hint = isShort ? `; give its id, or at least the first ${MIN_PREFIX_LENGTH} characters of it` : ''
    const text = `no job ${id} is known here${hint} (list them: askee jobs)`
    throw new AskeeError('compute/unknown-campaign', text)
  }
  if (matches.length === 1) return matches[0]
  const length = Math.max(LISTED_ID_LENGTH, id.length + 4)
  const name = ({ signed }: C): string => `${signed.id.slice(0, length)} (${signed.manifest.purpose})`
  const rest = matches.length > MAX_LISTED ? ` and ${matches.length - MAX_LISTED} more` : ''
  throw new AskeeError(
    'compute/ambiguous-campaign',
    `${matches.length} jobs begin with ${id}, give more of it: ${matches.slice(0, MAX_LISTED).map(name).join(', ')}${rest}`,
  )
}
