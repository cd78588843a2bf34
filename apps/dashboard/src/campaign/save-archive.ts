import { saveFile } from '../components/basics.tsx'

export async function saveArchive(name: string, archive: AsyncIterable<Uint8Array>): Promise<void> {
  // Blobs, because the browser can move them out of memory.
  const parts: Blob[] = []
  for await (const part of archive) parts.push(new Blob([new Uint8Array(part)]))
  saveFile(`${name}.zip`, new Blob(parts), 'application/zip')
}
