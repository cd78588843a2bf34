import type { NodeTraffic } from '@askee/simulator/traffic'

/** Formats the traffic per node as a line of a report. */
export function formatTrafficLine({ messages, bytes, bytesPerTask }: NodeTraffic): string {
  return `requests and answers: ${messages} a computer, ${kilobytes(bytes)}; ${kilobytes(bytesPerTask)} for each task`
}

function kilobytes(bytes: number): string {
  return `${(bytes / 1000).toFixed(bytes < 10_000 ? 1 : 0)} kB`
}
