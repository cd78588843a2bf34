/** The command that prints the kernel's counters of all open TCP connections, one connection a line. */
export const SOCKET_STATISTICS_COMMAND = [
  'ss',
  '--tcp',
  '--info',
  '--numeric',
  '--processes',
  '--oneline',
] as const

/** The payload bytes that a process's open connections have received, from the output of `SOCKET_STATISTICS_COMMAND`. */
export function parseReceivedBytes(statistics: string, pid: number): number {
  const own = statistics.split('\n').filter((line) => line.includes(`pid=${pid},`))
  return own.reduce((sum, line) => sum + Number(/bytes_received:(\d+)/.exec(line)?.[1] ?? 0), 0)
}
