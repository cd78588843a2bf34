/**
 * Returns the percentage of one CPU that each task may use under a consent (GOV-7). The consent's limit applies to all CPUs
 * together: a limit of 50 % gives each task 50 % of one CPU. With more slots than CPUs, each task gets proportionally less.
 * @param cpuPercentMax the consent's limit, from 1 to 100
 * @param slots the number of concurrent tasks
 * @param processors the number of CPUs
 * @returns an integer from 1 to 100
 */
export function taskCpuPercent(cpuPercentMax: number, slots: number, processors: number): number {
  return Math.max(1, Math.floor(cpuPercentMax * Math.min(1, processors / slots)))
}
