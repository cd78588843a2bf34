import { defineFeature } from '../../runtime/feature.ts'
import { storageFeature } from '../storage/feature.ts'
import { createExecutors } from './service.ts'

/** The sandboxes, and the freezer that stops them at the user's input. */
export const executorsFeature = defineFeature({
  needs: [storageFeature],
  create: (context) => createExecutors(context, context.decorators),
  services: ({ freezer, executor }) => [freezer, executor],
})
