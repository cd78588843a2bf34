/** @deprecated Use {@link PartnerStatus}. */
export type { PartnerStatus as PartnerStanding } from './markers/markers.ts'
