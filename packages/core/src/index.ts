/**
 * The base layer of every package: ids, bytes, canonical encoding, coded errors, the start/stop life cycle, and the
 * ports for time, randomness, logging, the mesh and block storage, with their Node adapters. Browser bundles resolve to
 * `browser.ts` instead.
 */
export * from './adapters/disk-space.ts'
export * from './adapters/hash.ts'
export * from './adapters/lock-host.ts'
export * from './adapters/pino-logger.ts'
export * from './adapters/rename.ts'
export * from './adapters/sync-files.ts'
export * from './adapters/system.ts'
export * from './browser.ts'
export * from './csv.ts'
