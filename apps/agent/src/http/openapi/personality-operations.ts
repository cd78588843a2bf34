import {
  announcedPersonalitySchema,
  exchangeSchema,
  partnerHistorySchema,
  partnerListSchema,
  personalitySchema,
  personalitySharesSchema,
  placeSchema,
  splitPersonalitySchema,
} from '@askee/client'
import { get, type Operation, post } from './operation.ts'

/** Who this agent is, and whom it knows. */
export const personalityOperations: readonly Operation[] = [
  get('/v1/personality', 'Who this agent is, and who keeps fragments of it', personalitySchema),
  get('/v1/personality/:node', 'The personality that another node announced', announcedPersonalitySchema),
  post(
    '/v1/personality/fragments',
    'Sets whether this machine keeps fragments for others, and others keep its fragments',
    exchangeSchema,
    personalitySchema,
  ),
  post('/v1/personality/place', 'Sets or clears the continent of this node', placeSchema, personalitySchema),
  post(
    '/v1/personality/shares',
    'Splits the seed into shares; anybody with enough shares can take over this personality',
    splitPersonalitySchema,
    personalitySharesSchema,
  ),
  post(
    '/v1/personality/restore',
    'Restores a personality from its shares, on a node that has no partners yet',
    personalitySharesSchema,
    personalitySchema,
  ),
  get('/v1/partners', 'The partners of this agent, most recently seen first', partnerListSchema),
  get('/v1/partners/:node', 'One partner and its history', partnerHistorySchema),
]
