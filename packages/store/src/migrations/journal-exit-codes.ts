import type { CampaignId, Digest } from '@askee/core'
import type { Database } from '../database.ts'

/** A program's output ends with this header, and then its exit code in four bytes. */
const EXIT_HEADER = [0, 4, 0, 0, 0]
const EXIT_RECORD_BYTES = EXIT_HEADER.length + 4

interface Outputs {
  sizeOf(id: CampaignId, digest: Digest): Promise<number | undefined> | number | undefined
  read(
    id: CampaignId,
    digest: Digest,
    range: { offset: number; length: number },
  ): Promise<Uint8Array | undefined>
}

/**
 * Completes migration 8, which could not read the files of large outputs, and so left their exit codes NULL. Call it before
 * loading the journal. After an interruption, the next call continues.
 */
export async function migrateExitCodes(database: Database, outputs: Outputs): Promise<void> {
  const select = database.prepare('SELECT campaign, digest FROM exit_codes WHERE code IS NULL')
  const rows = select.all() as { campaign: CampaignId; digest: Digest }[]
  for (const [id, unread] of Map.groupBy(rows, ({ campaign }) => campaign)) {
    const codes = new Map<Digest, number>()
    for (const { digest } of unread) codes.set(digest, await readExitCode(outputs, id, digest))
    database.transaction(() => {
      const update = database.prepare('UPDATE exit_codes SET code = ? WHERE campaign = ? AND digest = ?')
      for (const [digest, code] of codes) update.run(code, id, digest)
      database.prepare('DELETE FROM exit_codes WHERE campaign = ? AND code = 0').run(id)
      database.prepare('UPDATE campaigns SET summary = NULL WHERE id = ?').run(id)
    })()
  }
}

async function readExitCode(outputs: Outputs, id: CampaignId, digest: Digest): Promise<number> {
  const offset = ((await outputs.sizeOf(id, digest)) ?? 0) - EXIT_RECORD_BYTES
  const tail = offset < 0 ? undefined : await outputs.read(id, digest, { offset, length: EXIT_RECORD_BYTES })
  if (tail?.length !== EXIT_RECORD_BYTES || EXIT_HEADER.some((byte, i) => tail[i] !== byte)) return 0
  return new DataView(tail.buffer, tail.byteOffset).getInt32(EXIT_HEADER.length, true)
}
