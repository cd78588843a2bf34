import { readFileSync } from 'node:fs'

/** Performs the command given as input. */
export async function run(input: Uint8Array): Promise<Uint8Array> {
  const [wish, path = ''] = Buffer.from(input).toString().split(' ')
  if (wish === 'throw') throw new Error('thrown')
  if (wish === 'read') return readFileSync(path)
  const filled: Buffer[] = []
  while (wish === 'fill') {
    filled.push(Buffer.alloc(16 * 1024 * 1024, 1))
    await new Promise((resolve) => setTimeout(resolve, 5))
  }
  if (wish === 'wait') await new Promise((resolve) => setTimeout(resolve, 60_000))
  return input
}
