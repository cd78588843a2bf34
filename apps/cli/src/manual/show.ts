import { createSearch, findTopics, parsePage, selectSection } from '@askee/manual'
import { readSources } from '@askee/manual/files'
import { printNote, printToStdout, supportsAnsi } from '../terminal/output.ts'
import { printPaged } from '../terminal/pager.ts'
import { formatResults, formatSections, type Layout } from './format.ts'

const DEFAULT_COLUMNS = 80
const MAX_COLUMNS = 100
/** As many results as fit on a screen. */
const MAX_RESULTS = 5

/** Shows the page or section that `query` names, or else the sections that match it. Returns `pages` if it names any. */
export async function showManual(query: string): Promise<'pages' | 'matches' | 'nothing'> {
  const sources = await readSources()
  // A topic that was copied from a message may end with the sentence's punctuation.
  const [name = '', anchor] = query.replace(/[.,;)]+$/, '').split('#')
  const [topic, ...others] = findTopics(name, Object.keys(sources))
  if (topic === undefined || others.length > 0) {
    const results = createSearch(sources)(query, MAX_RESULTS)
    if (results.length === 0) return 'nothing'
    printToStdout(formatResults(results, currentLayout()))
    return topic === undefined ? 'matches' : 'pages'
  }
  const page = parsePage(topic, sources[topic] ?? '')
  const sections = anchor ? selectSection(page, anchor) : page
  if (sections.length === 0) printNote(`This page has no section ${anchor}, so all of it is shown.`)
  // A pager that the user chose may not understand styles.
  const layout = currentLayout(process.env.PAGER === undefined)
  await printPaged(formatSections(topic, sections.length > 0 ? sections : page, layout))
  return 'pages'
}

function currentLayout(mayStyle = true): Layout {
  const columns = Math.min((process.stdout.columns || DEFAULT_COLUMNS) - 1, MAX_COLUMNS)
  return { columns, isStyled: mayStyle && supportsAnsi(process.stdout) }
}
