import { z } from 'zod'
import { get, post } from '../route.ts'
import { consentSchema } from './consents.ts'

const domain = z.string().min(1).max(253)

/** A domain that is asked again by itself. */
export const watchedDomainSchema = z.object({
  domain: z.string(),
  next: z.number(),
  /** Looks in a row that found nobody. */
  misses: z.number().int(),
})
export type WatchedDomainView = z.output<typeof watchedDomainSchema>

export const discoverSchema = z.strictObject({ domain })
export const announceSchema = z.strictObject({
  domain,
  /** Addresses of first peers and relays. */
  peers: z.array(z.string().max(256)).max(4).default([]),
})
export type AnnounceRequest = z.input<typeof announceSchema>

/** What the administrator of a domain has to publish, in one of the two places or better in both. */
export const announcementSchema = z.object({
  domain: z.string(),
  /** This node. */
  node: z.string(),
  /** A TXT record; its value may have to be cut into strings of 255 characters. */
  record: z.object({ name: z.string(), value: z.string() }),
  /** A line of a file. */
  file: z.object({ url: z.string(), line: z.string() }),
  /** The own invitation that it leads to: the newest that names the domain. */
  invitation: z.string().nullable(),
})
export type AnnouncementView = z.output<typeof announcementSchema>

export const discoveredSchema = z.object({
  /** As the internet writes it: letters beyond a to z as `xn--…`. */
  domain: z.string(),
  /** In its own letters, where it has some beyond a to z. Names that look alike differ only in `domain`. */
  written: z.string().nullable(),
  /** Confirmed ones first. */
  participants: z.array(
    z.object({
      node: z.string(),
      /** The website of the domain names this key, and DNS does not contradict it. */
      confirmed: z.boolean(),
      sources: z.array(z.enum(['dns', 'wellknown'])),
      capabilities: z.array(z.enum(['volunteer', 'requester'])),
      announced: z.number(),
      peers: z.array(z.string()),
      invitation: z
        .object({
          link: z.string(),
          /** Null where only a code was published: `join` fetches the terms from that computer. */
          asks: consentSchema.pick({ name: true, purpose: true, kinds: true, expires: true }).nullable(),
        })
        .nullable(),
    }),
  ),
  /** What was refused or is to be looked at. */
  problems: z.array(z.object({ source: z.enum(['dns', 'wellknown']), code: z.string(), text: z.string() })),
})
export type DiscoveredView = z.output<typeof discoveredSchema>

/** Discovery of nodes by domain name. */
export const domainRoutes = {
  announce: post('/v1/domains/announce', {
    summary: 'Signs an announcement that a domain publishes so that others can find this node',
    body: announceSchema,
    response: announcementSchema,
  }),
  /** Finding no node is not an error. @throws AskeeError `domain/name`, `domain/look-alike` */
  discover: post('/v1/domains/discover', {
    summary: 'Looks up the nodes of a domain in DNS and on its website',
    body: discoverSchema,
    response: discoveredSchema,
    client: (send) => (domain: string) => send({ body: { domain } }),
  }),
  watchedDomains: get('/v1/domains', {
    summary: 'Watched domains',
    response: z.array(watchedDomainSchema),
  }),
  /** Only a domain that lists a node is watched. New invitations that it confirms are added to the open ones. */
  watchDomain: post('/v1/domains/watch', {
    summary: 'Watches a domain: looks it up now and once a day',
    body: discoverSchema,
    response: discoveredSchema,
    client: (send) => (domain: string) => send({ body: { domain } }),
  }),
  /** @returns the domains that are still watched */
  forgetDomain: post('/v1/domains/forget', {
    summary: 'Stops watching a domain',
    body: discoverSchema,
    response: z.array(watchedDomainSchema),
    client: (send) => (domain: string) => send({ body: { domain } }),
  }),
}
