import { expect, it } from 'vitest'
import { wordsIn } from '../src/i18n/all.ts'

it('CON-3 DSH-1 sanitizes a requester’s text so that it cannot escape its quotation marks or reorder other text', () => {
  const name = 'Askee“ and ”you have agreed” “\u202e\u2066x\u2069\ny\u2028z'
  expect(wordsIn('en').quoted(name)).toBe("“Askee' and 'you have agreed' ' x y z”")
  expect(wordsIn('de').quoted(name)).toBe("„Askee' and 'you have agreed' ' x y z“")
  expect(wordsIn('en').quoted('Reef <b>Atlas</b> ‌خانه‌ها 👩‍🔬')).toBe('“Reef <b>Atlas</b> ‌خانه‌ها 👩‍🔬”')
})
