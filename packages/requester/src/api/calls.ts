/** What a campaign stores about the calls in its tasks. It is never sent to volunteers. */
export interface CampaignCalls {
  /** Identifies the run of a script that has sent them. */
  readonly run: string
  /** The keys under which the campaign is found. */
  readonly keys: readonly string[]
  /** The job engine's own data, which the requester does not read. */
  readonly description: string
}

export interface CallMatch extends Pick<CampaignCalls, 'run'> {
  /** It may have been deleted just now. */
  readonly campaign: string
  /** Rises with each campaign that stores calls. */
  readonly sequence: number
  /** How many of the wanted keys it has. */
  readonly count: number
}

export interface CallIndex {
  /** Returns the newest campaigns with each of these keys. The cost does not depend on the number of campaigns. */
  find(keys: readonly string[]): CallMatch[]
  /** Undefined if the campaign was submitted without calls. */
  describe(campaign: string): string | undefined
  lastSequence(): number
}
