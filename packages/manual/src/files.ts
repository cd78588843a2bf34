/** Reads the manual's files. The installed package has them at the same places relative to this file. */
import { readdirSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { NAMED_PAGES, pathOf, type Sources, topicOf } from './topics.ts'

export { findTopics } from './topics.ts'

const ROOT = fileURLToPath(new URL('../../../', import.meta.url))

export function listTopics(): string[] {
  const names = readdirSync(join(ROOT, 'docs'), { recursive: true, encoding: 'utf8' })
  const topics = names.flatMap((name) => topicOf(`docs/${name.replaceAll('\\', '/')}`) ?? [])
  return [...new Set([...NAMED_PAGES.keys(), ...topics])].sort()
}

export async function readSources(): Promise<Sources> {
  const read = async (topic: string): Promise<[string, string]> => [
    topic,
    await readFile(join(ROOT, pathOf(topic)), 'utf8'),
  ]
  return Object.fromEntries(await Promise.all(listTopics().map(read)))
}

/** Reads a picture, given by a path such as `docs/pictures/tray.png`. Returns undefined for any other path. */
export async function readPicture(path: string): Promise<{ type: string; bytes: Uint8Array } | undefined> {
  const format = /^docs\/pictures\/[\w-]+\.(png|gif)$/.exec(path)?.[1]
  if (format === undefined) return undefined
  return readFile(join(ROOT, path)).then(
    (bytes) => ({ type: `image/${format}`, bytes }),
    () => undefined,
  )
}
