/** Users read one name for a computer: never "machine" or "node". */
import { existsSync, readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { parseAst } from 'vitest/node'
import { listProjectFiles } from '../../scripts/test-names.ts'

/** Does not match within an option, a path, a code or a placeholder. "Node" with a capital letter is the runtime. */
const OTHER_NAME = /(?<![-\w/.:@{])(?:[Mm]achines?|nodes?|Nodes)(?![-\w/@]|[.:]\w)/
const ALLOWED_PHRASES = [
  /fleet machines|machine learning|virtual machine|machine[ -]translat/gi,
  // The runtime's command
  /node scripts\//g,
  // Other projects' terms
  /libp2p node|node exporter|machine ad\b/g,
  // A cluster's nodes
  /borrowed nodes|a node needs|this node must reach|No node of the site/g,
  // Labels that scripts parse
  /^node +$|^ node $/g,
  // Scripts count this line of the log.
  /a task failed on this node/g,
]
/** Signed texts, test suites, and the users' own words that the search understands. */
const EXEMPT_SOURCES =
  /^packages\/(?:consent\/src\/life\/lines|store\/src\/migrations\/consent-text|record\/src\/format\/|\w+\/src\/testing\/|manual\/src\/keywords)/
const SQL = /\b(?:SELECT|INSERT|WHERE|CREATE TABLE)\b/

const files = listProjectFiles().filter((file) => existsSync(file))
const read = (file: string): string => readFileSync(file, 'utf8')

/** Lists the texts that have another name, each with its file. */
function findOtherNames(pattern: RegExp, listTexts: (file: string) => string[]): string[] {
  const matching = files.filter((file) => pattern.test(file))
  expect(matching).not.toEqual([])
  return matching.flatMap((file) =>
    listTexts(file)
      .filter((text) =>
        OTHER_NAME.test(ALLOWED_PHRASES.reduce((rest, phrase) => rest.replace(phrase, ''), text)),
      )
      .map((text) => `${file}: ${text}`),
  )
}

/** Lists a source file's literals of several words. A single word is usually a key. */
function listMessages(file: string): string[] {
  const source = read(file)
  if (EXEMPT_SOURCES.test(file) || !/machine|node(?!:)/i.test(source)) return []
  const texts: string[] = []
  // The replacer visits every part of the tree.
  JSON.stringify(parseAst(source, { lang: file.endsWith('x') ? 'tsx' : 'ts' }), (_key, part) => {
    const text = part?.type === 'TemplateElement' ? part.value.cooked : part?.value
    if (typeof text === 'string') texts.push(text)
    return typeof part === 'bigint' ? undefined : part
  })
  return texts.filter((text) => /\s/.test(text) && !SQL.test(text))
}

function listCatalogTexts(file: string): string[] {
  const texts: string[] = []
  JSON.parse(read(file), (_key, value) => {
    if (typeof value === 'string') texts.push(value)
    return value
  })
  return texts
}

/** Lists a page's lines without code and link targets. Where the subject is a cluster, "node" is the scheduler's term. */
function listProse(file: string): string[] {
  return read(file)
    .replace(/```[\s\S]*?```|`[^`\n]*`|\]\([^)]*\)/g, '')
    .split('\n')
    .map((line) => (/cluster/.test(file + line) ? line.replace(/\bnodes?\b/gi, '') : line))
}

it('CLI-1 messages say computer', () => {
  expect(findOtherNames(/^(?:apps|packages)\/[\w-]+\/src\/.*\.tsx?$/, listMessages)).toEqual([])
}, 120_000)

it('CLI-1 the window and the tray say computer', () => {
  expect(findOtherNames(/^apps\/dashboard\/src\/i18n\/en\//, listCatalogTexts)).toEqual([])
})

it('CLI-1 the guides say computer', () => {
  const guides =
    /^(?:(?:packages\/python\/)?README|docs\/(?:(?:operators|researchers|volunteers)\/)?[\w-]+)\.md$/
  expect(findOtherNames(guides, listProse)).toEqual([])
})
