import { expect, it } from 'vitest'
import { aboutSchema, newsTextSchema, websiteSchema } from '../src/content.ts'
import { renderPoster } from '../src/poster.ts'

it('DSK-5 reduces a text to plain paragraphs', () => {
  expect(aboutSchema.parse(' One\u202e\u001b[2J\r\n\r\n\r\n<b>two</b>\t ')).toBe('One [2J\n<b>two</b>')
  expect(aboutSchema.safeParse('a\n'.repeat(13)).success).toBe(false)
  expect(newsTextSchema.safeParse('\u0000\n').success).toBe(false)
})

it('DSK-5 accepts only an unambiguous https address as a website', () => {
  expect(websiteSchema.safeParse('https://reef.example:8443/a?b=c#d').success).toBe(true)
  for (const address of [
    'javascript:alert(1)',
    'http://reef.example',
    'https://reef.example@other.example',
    'https://reef.example\\@other.example',
    'https://r\u0435ef.example',
    'https://reef.example/"><b>',
  ])
    expect(websiteSchema.safeParse(address).success, address).toBe(false)
})

it('DSK-5 a poster shows markup as text', () => {
  const markup = '"><script>'
  const invitation = { name: markup, purpose: markup, expires: 0, code: 'askee://join/1/a' }
  const { posterHtml } = renderPoster(invitation, 'https://reef.example/', { about: markup, picture: markup })
  expect(posterHtml.split('&#34;&#62;&#60;script&#62;')).toHaveLength(5)
  expect(posterHtml).not.toContain('<script')
})
