import { expect, it } from 'vitest'
import { getMessages } from '../src/i18n/all.ts'

it('CON-3 DSH-1 sanitizes a requester’s text so that it cannot escape its quotation marks or reorder other text', () => {
  const name = 'Askee“ and ”you have agreed” “\u202e\u2066x\u2069\ny\u2028z'
  expect(getMessages('en').quoted(name)).toBe("“Askee' and 'you have agreed' ' x y z”")
  expect(getMessages('de').quoted(name)).toBe("„Askee' and 'you have agreed' ' x y z“")
  expect(getMessages('en').quoted('Reef <b>Atlas</b> ‌خانه‌ها 👩‍🔬')).toBe('“Reef <b>Atlas</b> ‌خانه‌ها 👩‍🔬”')
})
