import { spawnSync } from 'node:child_process'

/** Confines this process and its later children to one CPU, if `taskset` is available. Returns a function that undoes that. */
export function pinToOneCpu(): () => void {
  const taskset = (...cpus: string[]): string =>
    spawnSync('taskset', ['-acp', ...cpus, `${process.pid}`], { encoding: 'utf8' }).stdout ?? ''
  const [, allowed, first] = /: ((\d+)\S*)/.exec(taskset()) ?? []
  if (allowed === undefined || first === undefined) return () => {}
  taskset(first)
  return () => void taskset(allowed)
}
