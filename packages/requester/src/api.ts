export type * from './api/admission.ts'
export type * from './api/campaign.ts'
export type * from './api/history.ts'
export type * from './api/requester.ts'
