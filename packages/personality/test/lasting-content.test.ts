import { systemRandom } from '@askee/core'
import { expect, it } from 'vitest'
import { deriveLastingKeys } from '../src/lasting/content.ts'

it('PER-8 a lasting fragment keeps the newest projects that fit, and only its seed opens it', () => {
  const createKeys = () => deriveLastingKeys(systemRandom.bytes(32), systemRandom)
  const projects = [...'abcdefg'].map((letter) => ({
    manifest: letter.repeat(6000),
    addresses: [],
    stun: null,
    choices: {},
  }))
  const keys = createKeys()
  const sealed = keys.seal({
    node: 'a',
    consentedAt: 1,
    life: { birth: 1, place: null },
    rules: null,
    projects,
    relationships: { partners: [], trust: [] },
  })
  expect(keys.open(sealed).projects).toEqual(projects.slice(0, 5))
  expect(() => createKeys().open(sealed)).toThrow()
})
