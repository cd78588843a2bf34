import type { pairingRoutes } from '@askee/client'
import { AskeeError } from '@askee/core'
import { parsePairingCode } from '@askee/core/text'
import type { Uses } from '../../http/components.ts'
import type { RouteHandlers } from '../../http/register-routes.ts'
import { startExampleJob } from './example-job.ts'
import type { PairingService } from './service.ts'

type Components = Uses<'jobs'> & { readonly pairing: PairingService }

export function createPairingHandlers({ pairing, jobs }: Components): RouteHandlers<typeof pairingRoutes> {
  return {
    pairing: () => ({ name: pairing.suggestName(), offer: pairing.view() }),
    startPairing: ({ body }) => pairing.open(body),
    cancelPairing: () => void pairing.cancel(),
    redeemPairingCode: async ({ body, signal }) => {
      const link = await pairing.redeem(body.code, body.name, signal)
      const warning = parsePairingCode(body.code)?.warning
      return { link, ...(warning && { warnings: [warning] }) }
    },
    startExampleJob: async ({ body: { name } }) => {
      const { purpose, kinds: [kind] = [] } = pairing.terms() ?? {}
      if (purpose === undefined || kind === undefined)
        throw new AskeeError('job/no-invitation', 'no computer has been invited yet. Add one: askee pair')
      return { id: await startExampleJob(jobs, { name, purpose, kind }) }
    },
  }
}
