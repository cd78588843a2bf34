import { readFileSync } from 'node:fs'

/** Runs the test command in `input`: `throw`, `read PATH`, `fill` (memory) or `wait`. Any other input is echoed. */
export async function run(input: Uint8Array): Promise<Uint8Array> {
  const [command, path = ''] = Buffer.from(input).toString().split(' ')
  if (command === 'throw') throw new Error('thrown')
  if (command === 'read') return readFileSync(path)
  const filled: Buffer[] = []
  while (command === 'fill') {
    filled.push(Buffer.alloc(16 * 1024 * 1024, 1))
    await new Promise((resolve) => setTimeout(resolve, 5))
  }
  if (command === 'wait') await new Promise((resolve) => setTimeout(resolve, 60_000))
  return input
}
