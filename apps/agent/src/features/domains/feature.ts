import { domainRoutes } from '@askee/client'
import { defineFeature } from '../../runtime/feature.ts'
import { invitationsFeature } from '../invitations/feature.ts'
import { createDomainHandlers } from './routes.ts'
import { openDomainPoller } from './service.ts'

/** A daily check of watched domains for new invitations. */
export const domainsFeature = defineFeature({
  needs: [invitationsFeature],
  create: (context, { domains, consents, invitations }) => ({
    domainWatch: openDomainPoller(context, domains, consents, invitations),
  }),
  services: ({ domainWatch }) => [domainWatch],
  routes: domainRoutes,
  handlers: createDomainHandlers,
})
