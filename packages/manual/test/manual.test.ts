import { expect, it } from 'vitest'
import { createSearch, findTopics, parsePage, selectSection, textOf } from '../src/index.ts'

const bodyOf = (markdown: string) => parsePage('volunteers/rules', `# Title\n\n${markdown}`)[0]?.body ?? []

it.each([
  ['../researchers/trust.md#limits', 'researchers/trust#limits'],
  ['#sleep', 'volunteers/rules#sleep'],
  ['../README.md', 'manual'],
  ['../../CHANGELOG.md', 'changelog'],
  ['../../SECURITY.md#privacy', 'security#privacy'],
  ['https://example.org/a.md', 'https://example.org/a.md'],
])('OPS-8 resolves the link %s to %s', (href, target) => {
  expect(bodyOf(`[text](${href})`)).toEqual([
    { tag: 'p', children: [{ tag: 'a', children: ['text'], target }] },
  ])
})

it.each([
  ['../internals/benchmarks.md#lines', 'docs/internals/benchmarks.md'],
  ['../../CONTRIBUTING.md', 'CONTRIBUTING.md'],
])('OPS-8 replaces the link %s, whose file does not ship, with its path', (href, path) => {
  expect(textOf(bodyOf(`[More](${href})`))).toBe(`More (${path} in Askee's source code)`)
})

it('OPS-8 drops comments, and keeps other HTML as text', () => {
  expect(textOf(bodyOf('<!-- generated -->\n\nA <b>\\<name></b>'))).toBe('A <b><name></b>')
})

it('OPS-8 selects a section with its subsections, by the anchor that GitHub gives it', () => {
  const page = parsePage('install', '# A\n## Why?\n## Why?\n### The `--f` option\n## Next')
  expect(selectSection(page, 'why-1').map(({ anchor }) => anchor)).toEqual(['why-1', 'the---f-option'])
  expect(selectSection(page, 'absent')).toEqual([])
})

it.each([
  ['b/jobs', ['b/jobs']],
  ['docs/b/jobs.md', ['b/jobs']],
  ['Jobs', ['a/jobs', 'b/jobs']],
  ['leases', []],
  ['python', ['a/python']],
  ['reference/python', ['reference/python']],
  ['cli', ['reference/cli']],
])('OPS-8 the name %s means the topics %j', (name, topics) => {
  const references = ['reference/cli', 'reference/protocol/leases', 'reference/python']
  expect(findTopics(name, ['a/jobs', 'b/jobs', 'a/python', ...references])).toEqual(topics)
})

const PAGE = '# Title\n## Waiting\nFirst words. A job waits for volunteers.\n## Other\nNothing is waiting.'
const search = createSearch({ 'reference/cli': PAGE, 'researchers/queue': PAGE })

it('OPS-8 ranks headings before text, and guides before references', () => {
  expect(search('it waits', 3).map(({ target }) => target)).toEqual([
    'researchers/queue#waiting',
    'reference/cli#waiting',
    'researchers/queue#other',
  ])
})

it('OPS-8 tolerates a typo, and quotes the sentence that matches', () => {
  expect(search('volumteers', 1)).toMatchObject([{ excerpt: 'A job waits for volunteers.' }])
  expect(search('giraffe', 1)).toEqual([])
})

it.each(['volumteers', 'volnteers', 'vollunteers', 'volutneers', 'vloumteers', 'volun'])(
  'OPS-8 corrects or completes "%s" only if it is close to a word of the manual',
  (word) => expect(search(word, 1)).toHaveLength(word === 'vloumteers' ? 0 : 1),
)

const findIn = (markdown: string, query: string) => createSearch({ page: `# Title\n${markdown}` })(query, 5)

it('OPS-8 finds "not" for a negated verb', () => {
  expect(findIn('## A\nOther words.\n## B\nIt does not.', 'doesn’t')).toMatchObject([{ target: 'page#b' }])
})

it('OPS-8 ranks a section with every word before one with a common word in its heading', () => {
  const page = '## Apples\nRed.\n## Fruit\nApples and pears.\n## Trees\nApples grow.'
  expect(findIn(page, 'apples pears')[0]?.target).toBe('page#fruit')
})

it('OPS-8 quotes the start of a section whose heading has the whole query', () => {
  expect(search('waiting', 1)).toMatchObject([{ excerpt: 'First words. A job waits for volunteers.' }])
})

it('OPS-8 quotes only the matching row of a table', () => {
  const table = '| fruit | color |\n| --- | --- |\n| apple | red |\n| pear | green |\n| plum | blue |'
  expect(findIn(table, 'pear')).toMatchObject([{ excerpt: 'pear | green' }])
})

it.each(['', '?', 'how do I', 'constructor __proto__'])('OPS-8 finds nothing for "%s"', (query) => {
  expect(search(query, 1)).toEqual([])
})
