import { purposeSchema } from '@askee/consent/terms'
import { z } from 'zod'
import { get, post } from '../route.ts'
import { MAX_MACHINE_NAME_LENGTH } from './admission.ts'
import { copyWarningsSchema } from './copy-warnings.ts'
import { MAX_CAMPAIGN_NAME_LENGTH } from './queue.ts'

const name = z.string().trim().min(1).max(MAX_MACHINE_NAME_LENGTH)

const offerSchema = z.object({
  /** The secret that the user types on the other computer. */
  code: z.string(),
  /** The code with an address of this computer, for networks without mDNS. */
  longCodes: z.array(z.string()),
  expires: z.number(),
  /** The name under which this computer asks. */
  name: z.string().nullable(),
  /** `reviewing` lasts from the entry of the code until the other computer agrees. `ended` means expired or withdrawn. */
  state: z.enum(['waiting', 'reviewing', 'joined', 'ended']),
  /** The computer on which the code was entered. */
  computer: z.object({ node: z.string(), name: z.string().nullable() }).nullable(),
})
export type PairingOfferView = z.output<typeof offerSchema>

/** Routes that add another computer of the same owner with a short code. */
export const pairingRoutes = {
  pairing: get('/v1/pairing', {
    summary: 'A suggested name for this computer, and the state of its last pairing code',
    response: z.object({ name: z.string(), offer: offerSchema.nullable() }),
  }),
  startPairing: post('/v1/pairing', {
    summary: 'Creates a code that admits one computer as this project’s own, and ends the previous code',
    /** A node that has invited before keeps its purpose, so that its jobs can run on the new computer. */
    body: z.strictObject({ name: name.optional(), purpose: purposeSchema.default('My own jobs') }),
    response: offerSchema,
  }),
  cancelPairing: post('/v1/pairing/cancel', {
    summary: 'Ends the pairing code; a computer that has joined stays',
  }),
  /** @throws AskeeError `pairing/malformed`, `pairing/several`, `pairing/own`, `pairing/not-found`, `pairing/refused` */
  redeemPairingCode: post('/v1/pairing/redeem', {
    summary: 'Exchanges another computer’s code for its invitation link, and sends only it a name',
    body: z.strictObject({ code: z.string().max(16_384), name: name.optional() }),
    response: z.object({ link: z.string(), warnings: copyWarningsSchema }),
  }),
  /** @throws AskeeError `job/no-invitation` */
  startExampleJob: post('/v1/pairing/example', {
    summary: 'Starts a small job that counts primes',
    body: z.strictObject({
      name: z.string().min(1).max(MAX_CAMPAIGN_NAME_LENGTH).default('Example: counting primes'),
    }),
    response: z.object({ id: z.string() }),
  }),
}
