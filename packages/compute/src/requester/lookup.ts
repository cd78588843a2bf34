import { AskeeError, type CampaignId } from '@askee/core'

/** The fields used to look up a campaign and to name it in errors. */
export interface Named {
  readonly signed: { readonly id: CampaignId; readonly manifest: { readonly purpose: string } }
}

/** Minimum length of an id prefix. A shorter one is probably a typo. */
const LEAST_PREFIX = 4
/** Maximum number of matches listed in an error. */
const NAMED = 5
const NAMED_CHARACTERS = 12

/**
 * Finds a campaign by its id or a unique prefix of it.
 * @throws AskeeError `compute/unknown-campaign`, `compute/ambiguous-campaign`
 */
export function findCampaign<C extends Named>(campaigns: ReadonlyMap<CampaignId, C>, id: string): C {
  const exact = campaigns.get(id as CampaignId)
  if (exact !== undefined) return exact
  const all = [...campaigns.values()]
  const matches = id.length < LEAST_PREFIX ? [] : all.filter(({ signed }) => signed.id.startsWith(id))
  const [only, ...others] = matches
  if (only === undefined) {
    const hint =
      id.length < LEAST_PREFIX ? `; give its id, or at least the first ${LEAST_PREFIX} characters of it` : ''
    throw new AskeeError(
      'compute/unknown-campaign',
      `no campaign ${id} is known here${hint} (list them: askee campaigns)`,
    )
  }
  if (others.length === 0) return only
  const named = matches
    .slice(0, NAMED)
    .map(
      ({ signed }) =>
        `${signed.id.slice(0, Math.max(NAMED_CHARACTERS, id.length + 4))} (${signed.manifest.purpose})`,
    )
  const rest = matches.length > NAMED ? ` and ${matches.length - NAMED} more` : ''
  throw new AskeeError(
    'compute/ambiguous-campaign',
    `${matches.length} campaigns begin with ${id}, give more of it: ${named.join(', ')}${rest}`,
  )
}
