import { renderConsentText } from '@askee/consent'
import { TEST_TERMS } from '@askee/consent/testing'
import {
  MAX_HELD_LASTING_BYTES,
  MAX_PROJECT_FRAGMENT_BYTES,
  MAX_PROJECT_LASTING_BYTES,
  MAX_STORED_FRAGMENT_BYTES,
} from '@askee/personality/fragments'
import { expect, it } from 'vitest'
import researcher from '../../dashboard/src/i18n/en/researcher.json' with { type: 'json' }
import tray from '../../dashboard/src/i18n/en/tray.json' with { type: 'json' }
import { describeProjectFragments } from '../src/commands/project/fragments-note.ts'

const listSizes = (text = ''): number[] =>
  [...text.matchAll(/(\d+) MiB/g)].map(([, size]) => Number(size) * 2 ** 20)

it('CON-3 the terms state a volunteer’s quotas for fragments', () => {
  const manifest = { requester: 'a', author: 'a', name: null, domain: null } as never
  const terms = renderConsentText(manifest, TEST_TERMS, 'contained', 'held', 'unconfirmed')
  for (const text of [/^Recovery: .*/m.exec(terms)?.[0], tray.prompt.terms.notes])
    expect(listSizes(text)).toEqual([MAX_HELD_LASTING_BYTES, MAX_STORED_FRAGMENT_BYTES])
})

it('PER-8 inviting states a project’s quotas for fragments', () => {
  for (const text of [describeProjectFragments(), researcher.invite.fragments])
    expect(listSizes(text)).toEqual([MAX_PROJECT_FRAGMENT_BYTES, MAX_PROJECT_LASTING_BYTES])
})
