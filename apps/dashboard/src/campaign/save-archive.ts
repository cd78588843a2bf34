import type { ControlClient } from '@askee/client'
import { saveFile } from '../components/basics.tsx'
import type { CampaignsWithTasks } from './work.ts'

export async function saveArchive(name: string, archive: AsyncIterable<Uint8Array>): Promise<void> {
  // Blobs, because the browser can move them out of memory.
  const parts: Blob[] = []
  for await (const part of archive) parts.push(new Blob([new Uint8Array(part)]))
  saveFile(`${name}.zip`, new Blob(parts), 'application/zip')
}

/** Marks the campaigns that had ended before their results were saved, so that they may be deleted by age. */
export async function confirmSaved(agent: ControlClient, { campaigns }: CampaignsWithTasks): Promise<void> {
  for (const { id, state } of campaigns)
    if (state !== 'running') await agent.annotateCampaign(id, { fetched: true })
}
