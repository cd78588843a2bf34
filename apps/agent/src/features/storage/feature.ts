import { damageRoutes } from '@askee/client'
import { closeAll } from '../../runtime/context.ts'
import { defineFeature } from '../../runtime/feature.ts'
import { openStores } from '../../runtime/stores.ts'
import { createDamageHandlers } from './routes.ts'

/** The databases and block stores. It stops last, and then closes what any feature has added to `opened`. */
export const storageFeature = defineFeature({
  async create(context) {
    const stores = await openStores(context, context.decorators)
    const { consents, revocations, blocks, vault } = stores
    const closeStores = async (): Promise<void> => {
      await consents.history.settled()
      await closeAll(context.opened)
      // Close the vault after its database, which needs the vault's key until then.
      vault.close()
    }
    return { stores, consents, revocations, blocks, closeStores }
  },
  services: ({ closeStores }) => [{ start: async () => {}, stop: closeStores }],
  routes: damageRoutes,
  handlers: createDamageHandlers,
})
