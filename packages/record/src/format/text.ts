/** The formatting of version 1. It repeats some of @askee/core/text, whose output may change. */

export function number(value: number | bigint): string {
  return String(value).replace(/\B(?=(?:\d{3})+$)/g, ',')
}

export function counted(value: number, noun: string): string {
  return `${number(value)} ${noun}${value === 1 ? '' : 's'}`
}

export function dataSize(bytes: number): string {
  const power = Math.min(3, Math.floor((String(bytes).length - 1) / 3))
  return `${Number((bytes / 1000 ** power).toPrecision(3))} ${['B', 'kB', 'MB', 'GB'][power]}`
}

/** For limits, which users set in these units. */
export function binarySize(bytes: number): string {
  const power = [1, 2, 3].findLast((one) => bytes >= 1024 ** one) ?? 0
  return `${Number((bytes / 1024 ** power).toPrecision(4))} ${['B', 'KiB', 'MiB', 'GiB'][power]}`
}

/** A large count, such as "28.8 trillion". */
export function roughly(value: bigint): string {
  const power = Math.min(6, Math.floor((String(value).length - 1) / 3))
  const name = ['', '', 'million', 'billion', 'trillion', 'quadrillion', 'quintillion'][power]
  return name ? `${Number((Number(value) / 1000 ** power).toPrecision(3))} ${name}` : number(value)
}

export function duration(ms: number): string {
  const [length, unit] = ms >= 3_600_000 ? [3_600_000, 'h'] : ms >= 60_000 ? [60_000, 'min'] : [1000, 's']
  return `${Number((ms / length).toPrecision(3))} ${unit}`
}

/** A relative URL for a path in the record. */
export function toUrl(path: string): string {
  return path.split('/').map(encodeURIComponent).join('/')
}
