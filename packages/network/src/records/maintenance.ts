import { errorText, toHex } from '@askee/core'
import { Record as DhtRecord } from '@libp2p/kad-dht'
import {
  MAX_REPUBLISH_INTERVAL_MS,
  MIN_REPUBLISH_INTERVAL_MS,
  RECORD_MAINTENANCE_INITIAL_DELAY_MS,
  RECORD_MAINTENANCE_INTERVAL_MS,
  RECORD_TTL_MS,
} from '../defaults.ts'
import type { MeshParts } from '../parts.ts'
import {
  RECORD_DATASTORE_PREFIX,
  toRecordDatastoreKey,
  type ValidatingDhtDatastore,
} from './guarded-datastore.ts'
import { tryDecodeRecord } from './validator.ts'

interface Own {
  readonly key: Uint8Array
  readonly bytes: Uint8Array
  due: number
}

export interface RecordMaintenanceComponents extends MeshParts<'clock' | 'timers' | 'random' | 'logger'> {
  readonly datastore: ValidatingDhtDatastore
  /** Republishes a record. */
  readonly put: (key: Uint8Array, bytes: Uint8Array) => Promise<unknown>
}

/** Removes records that have expired or that their owners no longer republish. Also republishes this node's own records. */
export class RecordMaintenance {
  readonly #components: RecordMaintenanceComponents
  readonly #own = new Map<string, Own>()
  #cancel: (() => void)[] = []

  constructor(components: RecordMaintenanceComponents) {
    this.#components = components
  }

  start(): void {
    const run = (): void => void this.run()
    this.#cancel = [
      this.#components.timers.after(RECORD_MAINTENANCE_INITIAL_DELAY_MS, run),
      this.#components.timers.every(RECORD_MAINTENANCE_INTERVAL_MS, run),
    ]
  }

  stop(): void {
    for (const cancel of this.#cancel.splice(0)) cancel()
  }

  /** Schedules a record that this node just published for republishing. */
  remember(key: Uint8Array, bytes: Uint8Array): void {
    this.#own.set(toHex(key), { key, bytes, due: this.#nextDue() })
  }

  /** Restores this node's records from the previous run. They are served at once and republished in the first round. */
  restore(records: readonly (readonly [key: Uint8Array, bytes: Uint8Array])[]): void {
    const { datastore, clock } = this.#components
    for (const [key, bytes] of records) {
      if (tryDecodeRecord(key, bytes, clock) === undefined) continue
      this.#own.set(toHex(key), { key, bytes, due: 0 })
      const stored = new DhtRecord(key, bytes, new Date(clock.now()))
      datastore.put(toRecordDatastoreKey(key), stored.serialize().subarray())
    }
  }

  /** Returns this node's records that are still valid. */
  own(): [key: Uint8Array, bytes: Uint8Array][] {
    const { clock } = this.#components
    return [...this.#own.values()]
      .filter(({ key, bytes }) => tryDecodeRecord(key, bytes, clock) !== undefined)
      .map(({ key, bytes }) => [key, bytes])
  }

  /** Runs one maintenance round. Never throws. */
  async run(): Promise<void> {
    const { logger } = this.#components
    try {
      const swept = await this.#sweep()
      const again = await this.#republish()
      if (swept + again > 0) logger.debug({ swept, again }, 'record upkeep done')
    } catch (error) {
      logger.warn({ error: errorText(error) }, 'the upkeep of DHT entries failed')
    }
  }

  async #sweep(): Promise<number> {
    const { datastore, clock } = this.#components
    let swept = 0
    for await (const { key, value } of datastore.query({ prefix: RECORD_DATASTORE_PREFIX })) {
      const stored = DhtRecord.deserialize(value)
      const age = clock.now() - (stored.timeReceived?.getTime() ?? 0)
      if (age <= RECORD_TTL_MS && tryDecodeRecord(stored.key, stored.value, clock) !== undefined) continue
      datastore.delete(key)
      swept++
    }
    return swept
  }

  async #republish(): Promise<number> {
    const { clock, put, logger } = this.#components
    let again = 0
    for (const [name, own] of [...this.#own]) {
      if (tryDecodeRecord(own.key, own.bytes, clock) === undefined) {
        this.#own.delete(name)
      } else if (own.due <= clock.now()) {
        own.due = this.#nextDue()
        again++
        await put(own.key, own.bytes).catch((error: unknown) =>
          logger.warn({ error: errorText(error) }, 'a DHT entry of this computer could not be republished'),
        )
      }
    }
    return again
  }

  #nextDue(): number {
    const { clock, random } = this.#components
    const spread = random.below(MAX_REPUBLISH_INTERVAL_MS - MIN_REPUBLISH_INTERVAL_MS)
    return clock.now() + MIN_REPUBLISH_INTERVAL_MS + spread
  }
}
