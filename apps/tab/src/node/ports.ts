import { type Logger, systemClock, systemRandom, systemTimers } from '@askee/core'

const logger: Logger = {
  debug: () => {},
  info: () => {},
  warn: (fields, message) => console.warn(message, fields),
  error: (fields, message) => console.error(message, fields),
  child: () => logger,
}

export const PORTS = { clock: systemClock, timers: systemTimers, random: systemRandom, logger }
