import { consentRoutes } from '@askee/client'
import { defineFeature } from '../../runtime/feature.ts'
import { fleetFeature } from '../fleet/feature.ts'
import { governorFeature } from '../governor/feature.ts'
import { invitationsFeature } from '../invitations/feature.ts'
import { openDismissedExpiries } from './expiry.ts'
import { createConsentPeriodReporter } from './period-reporter.ts'
import { createConsentHandlers } from './routes.ts'

/** Reviewing, granting and revoking consents. */
export const consentsFeature = defineFeature({
  needs: [invitationsFeature, governorFeature, fleetFeature],
  create: (context, components) => ({
    dismissedExpiries: openDismissedExpiries(context),
    periodReporter: createConsentPeriodReporter({ ...context, ...components }),
  }),
  services: ({ periodReporter }) => [periodReporter],
  routes: consentRoutes,
  handlers: createConsentHandlers,
})
