/**
 * The percentage of one CPU that each task may use under a consent (GOV-7). The consent limits the percentage of all CPUs. Each
 * task gets the same percentage of one CPU, scaled down if there are more slots than CPUs.
 * @param cpuPercentMax the consent's limit, from 1 to 100
 * @param slots the number of concurrent tasks
 * @param processors the number of CPUs
 * @returns an integer from 1 to 100
 */
export function taskCpuPercent(cpuPercentMax: number, slots: number, processors: number): number {
  return Math.max(1, Math.floor(cpuPercentMax * Math.min(1, processors / slots)))
}
