import type { ComponentLogger, Logger as Libp2pLogger } from '@libp2p/interface'

/** Discards libp2p's messages unformatted, which halves the cost of a dial. This package logs the important events itself. */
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
