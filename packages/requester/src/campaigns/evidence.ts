import { classifyFailure } from '@askee/compute-protocol/failure-codes'
import { openImage, readChunkDigests } from '@askee/compute-protocol/shared-image'
import { AskeeError, type BlockStore, type CampaignId, type Digest, type Fuel } from '@askee/core'
import type { CampaignEvidence, StoredBytes, TaskEvidence } from '../api.ts'
import { assuranceLevelOf } from '../coordinator/policies/index.ts'
import type { CoordinatorState } from '../coordinator/state/state.ts'
import { type AcceptedTask, fromStoredTask, type TaskRecord } from '../coordinator/state/task.ts'
import type { Services } from '../services.ts'

const PAGE_SIZE = 200

/** Implements `Requester.evidence`. */
export function openEvidence({ database, ctx }: Services, id: CampaignId): CampaignEvidence {
  const { journal, outputs, blocks } = ctx
  if (ctx.find(id)?.state.phase === 'running')
    throw new AskeeError(
      'compute/running',
      `job ${id} is running: cancel it, or wait for its end with askee results ${id.slice(0, 12)}`,
    )
  const row = database.prepare('SELECT manifest, config FROM campaigns WHERE id = ?').get(id)
  const { manifest, config } = row as { manifest: Uint8Array; config: string }
  const selectRecord = database.prepare('SELECT value FROM records WHERE campaign = ? AND key = ?').pluck()
  const readRecord = (key: string): object =>
    JSON.parse((selectRecord.get(id, key) as string | undefined) ?? '{}')
  const selectReceipts = database.prepare(
    `SELECT digest, document FROM documents WHERE campaign = ? AND digest > ? AND kind = 'receipts'
     ORDER BY digest LIMIT ${PAGE_SIZE}`,
  )
  return {
    manifest: Uint8Array.from(manifest),
    assurance: assuranceLevelOf(JSON.parse(config)) as CampaignEvidence['assurance'],
    loweredF: (readRecord('campaign') as Partial<CoordinatorState>).lowered?.f,
    task: (index) => describeTask(fromStoredTask(readRecord(`task/${index}`))),
    *receipts() {
      for (let after: string | undefined = ''; after !== undefined;) {
        const page = selectReceipts.all(id, after) as { digest: string; document: Uint8Array }[]
        for (const { document } of page) yield Uint8Array.from(document)
        after = page.at(-1)?.digest
      }
    },
    async open(digest) {
      const bytes = journal.blob(id, digest)
      if (bytes !== undefined)
        return { size: bytes.byteLength, read: async (at, length) => bytes.subarray(at, at + length) }
      if (!journal.hasFile(id, digest)) return openBlock(blocks, digest)
      const readRange = (_: Digest, offset: number, length: number) =>
        outputs.read(id, digest, { offset, length })
      return openBlock({ sizeOf: () => outputs.sizeOf(id, digest), readRange }, digest)
    },
    async openImage(image) {
      const chunks = await readChunkDigests(blocks, image).catch(() => undefined)
      for (const chunk of chunks ?? []) if ((await openBlock(blocks, chunk)) === undefined) return undefined
      return chunks && openImage(blocks, image)
    },
  }
}

async function openBlock(
  store: Pick<BlockStore, 'sizeOf' | 'readRange'>,
  digest: Digest,
): Promise<StoredBytes | undefined> {
  const size = await store.sizeOf(digest)
  // The first read verifies the block.
  if (size === undefined || (await store.readRange(digest, 0, 0)) === undefined) return undefined
  return {
    size,
    async read(offset, length) {
      const piece = await store.readRange(digest, offset, length)
      if (piece === undefined) throw new AskeeError('compute/input', `block ${digest} is missing or damaged`)
      return piece
    },
  }
}

function describeTask(task: TaskRecord): TaskEvidence {
  if (task.status === 'accepted') {
    const { output, trap, fuel } = task.outcome.vote
    const result = { output, trap, fuel: BigInt(fuel) as Fuel }
    return { result, decidedBy: deciderOf(task), cpuTimeMs: task.cpuTime, failure: null }
  }
  const code = task.review.refereeFailure ?? Object.values(task.attempts.failures ?? {}).at(-1)?.code
  return {
    result: null,
    decidedBy: 'volunteers',
    cpuTimeMs: null,
    failure: classifyFailure(code ?? '') ?? null,
  }
}

function deciderOf({ outcome, reference }: AcceptedTask): TaskEvidence['decidedBy'] {
  if (reference !== null) return 'referee'
  if (outcome.checked) return 'checker'
  if (outcome.own) return 'own'
  return outcome.contested ? 'majority' : 'volunteers'
}
