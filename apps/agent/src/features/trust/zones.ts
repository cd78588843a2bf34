import { type Mesh, type Startable, startAll } from '@askee/core'
import type { FleetMembership } from '@askee/fleet/membership'
import type { Requester } from '@askee/requester'
import { createNoticeExchange, type NoticeExchange, type ReportExchange, type TrustStore } from '@askee/trust'
import type { AgentContext } from '../../runtime/context.ts'
import { createProofChecker } from './proof-checker.ts'
import { createProofPublisher, type ProofPublisher } from './proof-publisher.ts'

/** Shares quarantines and proofs of wrong results with other requesters. */
export interface ZoneService extends Startable {
  readonly notices: NoticeExchange
  readonly publishProofs: ProofPublisher['publish']
}

interface ZoneComponents {
  readonly mesh: Mesh
  readonly trust: TrustStore
  readonly reports: Pick<ReportExchange, 'fetch'>
  readonly requester: Requester
  readonly membership: Pick<FleetMembership, 'requesters'>
}

export function createZoneService(context: AgentContext, components: ZoneComponents): ZoneService {
  const parts = { ...context, ...components }
  const fleet = () => components.membership.requesters()
  const notices = createNoticeExchange({ ...parts, identity: context.secrets.node, fleet })
  const publisher = createProofPublisher({ ...parts, notices })
  const checker = createProofChecker({ ...parts, notices })
  let stop = async (): Promise<void> => {}
  return {
    notices,
    publishProofs: publisher.publish,
    async start() {
      stop = await startAll([notices, publisher, checker])
    },
    stop: () => stop(),
  }
}
