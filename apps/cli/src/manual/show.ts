import { createSearch, findTopics, parsePage, selectSection } from '@askee/manual'
import { readSources } from '@askee/manual/files'
import { printNote, printToStdout, supportsAnsi } from '../terminal/output.ts'
import { printPaged } from '../terminal/pager.ts'
import { formatResults, formatSections, type Layout } from './format.ts'

const DEFAULT_COLUMNS = 80
const MAX_COLUMNS = 100
/** As many results as fit on a screen. */
const MAX_RESULTS = 5
const MAX_RELATED = 3

/** Shows the page or section that `query` names, or else the sections that match it. Returns false if there is none. */
export async function showManual(query: string): Promise<boolean> {
  const sources = await readSources()
  // A topic that was copied from a message may end with the sentence's punctuation.
  const [name = '', anchor] = query.replace(/[.,;)]+$/, '').split('#')
  const [topic, ...others] = findTopics(name, Object.keys(sources))
  if (topic === undefined || others.length > 0) {
    const results = createSearch(sources)(query, MAX_RESULTS)
    if (results.length > 0) printToStdout(formatResults(results, currentLayout()))
    return results.length > 0
  }
  const page = parsePage(topic, sources[topic] ?? '')
  const sections = anchor ? selectSection(page, anchor) : page
  if (sections.length === 0) printNote(`This page has no section ${anchor}, so all of it is shown.`)
  // A pager that the user chose may not understand styles.
  const layout = currentLayout(process.env.PAGER === undefined)
  await printPaged(formatSections(topic, sections.length > 0 ? sections : page, layout))
  return true
}

/** Shows the best sections for `query`, after a command's help. */
export async function showRelatedSections(query: string): Promise<void> {
  const results = createSearch(await readSources())(query, MAX_RELATED)
  if (results.length > 0)
    printToStdout(`\nSections that match your words:\n\n${formatResults(results, currentLayout())}`)
}

function currentLayout(mayStyle = true): Layout {
  const columns = Math.min((process.stdout.columns || DEFAULT_COLUMNS) - 1, MAX_COLUMNS)
  return { columns, isStyled: mayStyle && supportsAnsi(process.stdout) }
}
