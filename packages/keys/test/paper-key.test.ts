import { systemRandom } from '@askee/core'
import { expect, it } from 'vitest'
import { createIdentity, createOwnerRoot, decodePaperKey, encodePaperKey } from '../src/index.ts'

it('REC-1 reads a recovery key from paper in any letter case or grouping, but not with a wrong character', async () => {
  const key = createIdentity(systemRandom)
  const text = encodePaperKey(key)
  expect(text).toMatch(/^[0-9A-Z]{7}(-[0-9A-Z]{1,7}){8}$/)
  expect(decodePaperKey(` ${text.toLowerCase().replaceAll('-', ' ')}\n`).id).toBe(key.id)
  expect(decodePaperKey(`\ufeff${text.replaceAll('-', '\u2013\u200b')}`).id).toBe(key.id)
  const refused = expect.objectContaining({ code: 'keys/paper-key' })
  for (let at = 0; at < text.length; at++) {
    if (text[at] === '-') continue
    const wrong = `${text.slice(0, at)}${text[at] === '7' ? '8' : '7'}${text.slice(at + 1)}`
    expect(() => decodePaperKey(wrong)).toThrow(refused)
  }
  const { shares } = await createOwnerRoot({ total: 2, threshold: 2 }, systemRandom)
  for (const other of ['', text.slice(0, -2), shares[0]!])
    expect(() => decodePaperKey(other)).toThrow(refused)
})
