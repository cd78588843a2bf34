import { type Logger, systemClock, systemRandom, systemTimers } from '@askee/core'

const format = (fields: object, message: string): string =>
  [message, ...Object.entries(fields).map(([name, value]) => `${name}=${value}`)].join(' ')

const logger: Logger = {
  debug: () => {},
  info: () => {},
  warn: (fields, message) => console.warn(format(fields, message)),
  error: (fields, message) => console.error(format(fields, message)),
  child: () => logger,
}

export const PORTS = { clock: systemClock, timers: systemTimers, random: systemRandom, logger }
