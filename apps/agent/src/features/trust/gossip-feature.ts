import { createProofExchange, createReportExchange } from '@askee/trust'
import { defineFeature } from '../../runtime/feature.ts'
import { networkFeature } from '../network/feature.ts'
import { PROOF_VERIFIERS } from './service.ts'

/** Exchanges proofs of misbehavior and reports on volunteers with other nodes. */
export const trustGossipFeature = defineFeature({
  needs: [networkFeature],
  create(context, { trust, mesh }) {
    const proofs = createProofExchange({ ...context, book: trust, kinds: PROOF_VERIFIERS, mesh })
    return { proofs, reports: createReportExchange({ ...context, book: trust, mesh, proofs }) }
  },
  services: ({ proofs, reports }) => [proofs, reports],
})
