import { writeFileSync } from 'node:fs'
import type { damageRoutes } from '@askee/client'
import { assertSecretFileReadable } from '@askee/data-directory'
import type { RouteHandlers } from '../../http/register-routes.ts'
import type { FeatureContext } from '../../runtime/context.ts'

export function createDamageHandlers({
  init,
  paths,
  secrets,
  requestStop,
}: FeatureContext): RouteHandlers<typeof damageRoutes> {
  return {
    repair: async (_request, reply) => {
      // Refuse the restart if the next start would fail.
      await assertSecretFileReadable(init.deviceKey)
      writeFileSync(paths.repairRequested, '')
      reply.raw.once('finish', () => requestStop('restart'))
    },
    acknowledgeDamage: () => void secrets.damage.remove(({ outcome }) => outcome !== 'work-stopped'),
  }
}
