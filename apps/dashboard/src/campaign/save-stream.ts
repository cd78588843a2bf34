import { saveFile } from '../components/basics.tsx'

export async function saveStream(name: string, stream: AsyncIterable<Uint8Array>): Promise<void> {
  // Blobs, because the browser can move them out of memory.
  const parts: Blob[] = []
  for await (const part of stream) parts.push(new Blob([new Uint8Array(part)]))
  saveFile(name, new Blob(parts), name.endsWith('.zip') ? 'application/zip' : 'text/csv')
}
