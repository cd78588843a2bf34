import { readdirSync } from 'node:fs'
import { askee, type FinishedCommand } from '../e2e/askee.ts'
import { compileModules } from '../e2e/modules.ts'

/** Creates an invitation with the default terms, and returns its link. */
export async function inviteCrowd(data: string): Promise<string> {
  const args = ['invite', 'create', '--data', data, '--purpose', 'a large project', '--name', 'A laboratory']
  const { code, stdout, stderr } = await askee([...args, '--json'])
  if (code !== 0) throw new Error(`no invitation was created: ${stderr}`)
  return (JSON.parse(stdout) as { link: string }).link
}

export interface FinishedSweep extends FinishedCommand {
  /** The number of results in the output folder. */
  readonly results: number
}

/** Runs `askee run` with default options. All tasks have arguments of one length, so they use the same fuel. */
export async function runSweep(data: string, folder: string, tasks: number): Promise<FinishedSweep> {
  const modules = await compileModules(['hello-wasi'])
  try {
    const sweep = ['--sweep', `seed=1000001..${1_000_000 + tasks}`, '--output-dir', folder, '--', '{seed}']
    const finished = await askee(['run', modules.path('hello-wasi'), '--data', data, ...sweep])
    return { ...finished, results: readdirSync(folder).filter((name) => name.endsWith('.out')).length }
  } finally {
    modules.remove()
  }
}
