import type { ComponentLogger, Logger as Libp2pLogger } from '@libp2p/interface'

/**
 * Returns a libp2p logger that discards messages without formatting them, which halves the cost of a dial. This package
 * logs the important events itself.
 */
export function quietLogger(): ComponentLogger {
  const nothing = (): void => {}
  const logger: Libp2pLogger = Object.assign(nothing, {
    error: nothing,
    trace: nothing,
    enabled: false,
    newScope: () => logger,
  })
  return { forComponent: () => logger }
}
