import { z } from 'zod'
import { get, post } from '../route.ts'
import { consentSchema } from './consents.ts'

const domain = z.string().min(1).max(253)

/** A domain that the agent looks up periodically. */
export const watchedDomainSchema = z.object({
  domain: z.string(),
  next: z.number(),
  /** Consecutive lookups that found no node. */
  misses: z.number().int(),
})
export type WatchedDomainView = z.output<typeof watchedDomainSchema>

export const domainLookupRequestSchema = z.strictObject({ domain })
export const domainListingRequestSchema = z.strictObject({
  domain,
  /** Addresses of bootstrap peers and relays. */
  peers: z.array(z.string().max(256)).max(4).default([]),
})
export type DomainListingRequest = z.input<typeof domainListingRequestSchema>

/** What a domain's administrator must publish: a DNS record, a line in a file, or preferably both. */
export const domainListingSchema = z.object({
  domain: z.string(),
  /** This node's ID. */
  node: z.string(),
  /** The DNS TXT record to publish. Its value may have to be split into strings of 255 characters. */
  record: z.object({ name: z.string(), value: z.string() }),
  /** A line for the well-known file on the domain's website. */
  file: z.object({ url: z.string(), line: z.string() }),
  /** The ID of this node's newest invitation for the domain. The participation line links to that invitation. */
  invitation: z.string().nullable(),
})
export type DomainListingView = z.output<typeof domainListingSchema>

export const domainLookupResultSchema = z.object({
  /** The domain name in ASCII, with international labels as `xn--…`. */
  domain: z.string(),
  /** The Unicode form of an international domain name. To tell look-alike names apart, use `domain` instead. */
  written: z.string().nullable(),
  /** The nodes that the domain lists, confirmed ones first. */
  participants: z.array(
    z.object({
      node: z.string(),
      /** Whether the domain's website lists this node, and the domain's DNS records do not contradict the website. */
      confirmed: z.boolean(),
      sources: z.array(z.enum(['dns', 'wellknown'])),
      capabilities: z.array(z.enum(['volunteer', 'requester'])),
      announced: z.number(),
      peers: z.array(z.string()),
      /** The ticket of the node's inbox. Absent if the node takes no invitations. */
      inbox: z.string().optional(),
      invitation: z
        .object({
          link: z.string(),
          /** A summary of the terms. Null if the domain published only a short link; `join` then fetches the terms. */
          asks: consentSchema.pick({ name: true, purpose: true, kinds: true, expires: true }).nullable(),
        })
        .nullable(),
    }),
  ),
  /** The domain's rejected participation lines, failed lookups, and mismatches between DNS and the website. */
  problems: z.array(z.object({ source: z.enum(['dns', 'wellknown']), code: z.string(), text: z.string() })),
})
export type DomainLookupResultView = z.output<typeof domainLookupResultSchema>

/** The codes of a source that could not be read. A captive portal causes most of them too. */
const LOOKUP_FAILURE = /^domain\/(unreachable|too-slow|too-large|certificate|redirected|private-address)$/

/** Returns the failures of a domain's sources. What such a source publishes is unknown. */
export function listFailedLookups({
  problems,
}: Pick<DomainLookupResultView, 'problems'>): DomainLookupResultView['problems'] {
  return problems.filter(({ code }) => LOOKUP_FAILURE.test(code))
}

/** Routes for discovering nodes by domain name. */
export const domainRoutes = {
  announce: post('/v1/domains/announce', {
    summary: 'Signs an announcement that a domain publishes so that others can find this computer',
    body: domainListingRequestSchema,
    response: domainListingSchema,
  }),
  /** Finding no node is not an error: `participants` is then empty. @throws AskeeError `domain/name`, `domain/look-alike` */
  discover: post('/v1/domains/discover', {
    summary: 'Looks up the computers of a domain in DNS and on its website',
    body: domainLookupRequestSchema,
    response: domainLookupResultSchema,
    client: (send) => (domain: string) => send({ body: { domain } }),
  }),
  watchedDomains: get('/v1/domains', {
    summary: 'Watched domains',
    response: z.array(watchedDomainSchema),
  }),
  /**
   * Starts looking up a domain regularly, provided that the domain lists a node. The user is shown each new invitation from a
   * node that the domain's website lists and its DNS records do not contradict.
   */
  watchDomain: post('/v1/domains/watch', {
    summary: 'Watches a domain: looks it up now and once a day',
    body: domainLookupRequestSchema,
    response: domainLookupResultSchema,
    client: (send) => (domain: string) => send({ body: { domain } }),
  }),
  /** @returns the domains that are still watched */
  forgetDomain: post('/v1/domains/forget', {
    summary: 'Stops watching a domain',
    body: domainLookupRequestSchema,
    response: z.array(watchedDomainSchema),
    client: (send) => (domain: string) => send({ body: { domain } }),
  }),
}
