import { type Clock, orUndefined } from '@askee/core'
import type { KadDHTInit } from '@libp2p/kad-dht'
import { DHT_NAMESPACE } from '../defaults.ts'
import { decodeRecord, type StoredRecord, selectNewestRecord } from './codec.ts'

/** Returns kad-dht's validator and selector for Askee's records. */
export function createRecordValidators(clock: Clock): Required<Pick<KadDHTInit, 'validators' | 'selectors'>> {
  return {
    validators: {
      [DHT_NAMESPACE]: (key, value) => {
        decodeRecord(key, value, clock.now())
      },
    },
    selectors: {
      [DHT_NAMESPACE]: (key, values) => {
        const valid = values.flatMap((value) => tryDecodeRecord(key, value, clock) ?? [])
        const best = selectNewestRecord(valid)
        return best === undefined ? 0 : values.indexOf(best.bytes)
      },
    },
  }
}

/** Decodes and verifies a record. Returns undefined if it is invalid. */
export function tryDecodeRecord(key: Uint8Array, value: Uint8Array, clock: Clock): StoredRecord | undefined {
  return orUndefined(() => decodeRecord(key, value, clock.now()))
}
