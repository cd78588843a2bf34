import { type ChildProcess, spawn } from 'node:child_process'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { SimulatedInternet } from '../internet.ts'
import type { Direction } from './line.ts'

/** Runs a mode of household-program.ts between the first home and the first public host, and returns its figure. */
export type Household = (mode: Direction | 'rate' | 'ping', amount: number) => Promise<number>

/** Runs `use` with a server for the household's traffic. Transfers that are still running afterwards are ended, and reject. */
export async function withHousehold<T>(
  net: SimulatedInternet,
  use: (household: Household) => Promise<T>,
): Promise<T> {
  const children: ChildProcess[] = []
  const run = async (host: string, mode: string, amount: number): Promise<number> => {
    const [program = '', ...args] = [
      ...net.on(host),
      process.execPath,
      join(import.meta.dirname, 'household-program.ts'),
    ]
    const child = spawn(program, [...args, mode, '20.0.0.1', `${amount}`], {
      stdio: ['pipe', 'pipe', 'inherit'],
    })
    children.unshift(child)
    for await (const figure of createInterface({ input: child.stdout })) {
      if (mode !== 'serve') child.kill()
      return Number(figure)
    }
    throw new Error(`the household's ${mode} ended without a figure`)
  }
  try {
    await run('public1', 'serve', 0)
    return await use((mode, amount) => run('home1', mode, amount))
  } finally {
    for (const child of children) child.kill()
  }
}
