import {
  backupPlaceSchema,
  keepForSchema,
  recoveryKeySchema,
  recoverySchema,
  standbySchema,
} from '@askee/client'
import { get, type Operation, post } from './operation.ts'

/** Copies of this agent's data at other places. */
export const recoveryOperations: readonly Operation[] = [
  get('/v1/recovery', 'Where backups are kept, and how new they are', recoverySchema),
  post(
    '/v1/recovery/key',
    'The recovery key that opens the backups, to write down',
    undefined,
    recoveryKeySchema,
  ),
  post(
    '/v1/recovery/places',
    'Backs up to a folder or node now, and automatically from then on',
    backupPlaceSchema,
    recoverySchema,
  ),
  post('/v1/recovery/places/forget', 'Stops backing up to a place', backupPlaceSchema, recoverySchema),
  post('/v1/recovery/backup', 'Backs up to every place now', undefined, recoverySchema),
  post('/v1/recovery/drill', 'Tests whether the node can be restored', undefined, recoverySchema),
  post(
    '/v1/recovery/keeping',
    'Starts or stops keeping backups for another node',
    keepForSchema,
    recoverySchema,
  ),
  post(
    '/v1/recovery/standby',
    'Appoints a standby machine that takes over this node if this machine is lost',
    standbySchema,
    recoverySchema,
  ),
  post('/v1/recovery/standby/dismiss', 'Dismisses the standby', undefined, recoverySchema),
]
