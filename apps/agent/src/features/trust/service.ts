import { verifyBrokenCommitment } from '@askee/compute-protocol/broken-commitment'
import type { NodeId } from '@askee/core'
import type { Requester } from '@askee/requester'
import { openDatabase, TRUST_MIGRATIONS } from '@askee/store'
import {
  createTrustStore,
  type ProofExchange,
  type ProofVerifiers,
  type ReportExchange,
  reputationAboveNewcomerLevel,
  type TrustStore,
  verifyConflictingReports,
} from '@askee/trust'
import type { AgentContext } from '../../runtime/context.ts'

/** Opens this node's trust records of the nodes that computed for it. @throws AskeeError `store/*` */
export function openTrustStore({ paths, secrets, clock, timers, logger, opened }: AgentContext): TrustStore {
  const database = openDatabase(paths.trust, TRUST_MIGRATIONS, { ...secrets.sealing, late: true })
  opened.push(database)
  return createTrustStore({ database, clock, timers, logger })
}

/**
 * The reputation that this node gives a requester, for comparison with a consent's minimum. A node earns reputation only by
 * computing for others, so a requester usually has 0. An isolated requester gets -1, which is below every minimum.
 */
export function requesterReputation(trust: TrustStore, requester: NodeId): number {
  if (trust.standing(requester).zone === 'isolated') return -1
  return reputationAboveNewcomerLevel(trust.reputation(requester))
}

/** The verifiers for each kind of proof that a node contradicted itself. */
export const PROOF_VERIFIERS: ProofVerifiers = {
  'broken-commitment': verifyBrokenCommitment,
  'two-reports': verifyConflictingReports,
}

/** Publishes trust reports and proofs of misbehavior, but only about volunteers whose consent allows reporting. */
export function publishTrustReports(
  requester: Pick<Requester, 'onEvent' | 'list' | 'admission'>,
  agreements: Pick<TrustStore['reports'], 'agreed'>,
  reports: Pick<ReportExchange, 'publishIfDue'>,
  proofs: Pick<ProofExchange, 'publish'>,
): void {
  requester.onEvent((event) => {
    if (event.type === 'finished') reports.publishIfDue()
    if (event.type !== 'accused' || event.accusation.offence !== 'broken-commitment') return
    const { node, evidence } = event.accusation
    const campaign = requester.list([event.campaign]).find(({ id }) => id === event.campaign)
    const isOpen = campaign !== undefined && (campaign.admission ?? requester.admission.mode) === 'anyone'
    // The proof reveals the consent, and digests of inputs and results, from which small values can be guessed.
    if (isOpen && agreements.agreed().has(node)) void proofs.publish('broken-commitment', evidence)
  })
}
