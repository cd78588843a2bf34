import { mkdir, readdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Digest, NodeId } from '@askee/core'

/** Lets conspiring faulty nodes tell each other which tasks they were assigned, through a shared folder. */
export class CoalitionAssignments {
  readonly #directory: string
  readonly #replicas: number

  /** @param replicas the number of replicas of each task */
  constructor(directory: string, replicas: number) {
    this.#directory = directory
    this.#replicas = replicas
  }

  /** Records whether the conspiring node `member` currently holds the task with this input. */
  async record(input: Digest, member: NodeId, isHeld: boolean): Promise<void> {
    await mkdir(join(this.#directory, input), { recursive: true })
    const file = join(this.#directory, input, member)
    await (isHeld ? writeFile(file, '') : rm(file, { force: true }))
  }

  /** Whether every replica of the task with this input was assigned to a conspiring node. */
  async holdsAll(input: Digest): Promise<boolean> {
    return (await readdir(join(this.#directory, input))).length >= this.#replicas
  }
}
