/** Maximum peers whose last addresses are persisted, at about 100 bytes each. */
export const MAX_PARTNERS = 20_000
/** Maximum addresses of one such peer. All are on one host. */
export const MAX_PARTNER_ADDRESSES = 4
/** Maximum concurrent dials to partners, which leaves most of `MAX_PARALLEL_DIALS` to requests. */
export const MAX_PARTNER_DIALS = 8
