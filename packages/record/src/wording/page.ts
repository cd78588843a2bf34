/** `ro-crate-preview.html`: a page without scripts, which loads nothing. */
import {
  describeAssurance,
  describeLimits,
  describeMethod,
  fileLink,
  html,
  type Insert,
  lines,
  Markup,
  renderCommand,
  renderPython,
  renderRow,
  renderThanks,
  renderVerification,
  STYLE,
  sizedLink,
} from '../format/page.ts'
import { TABLE_PATH, VALUES_PATH } from '../format/paths.ts'
import type { SecondAbout } from '../format/schema.ts'
import type { Settings, Summary } from '../format/summary.ts'
import { counted, dataSize, number } from '../format/text.ts'
import type { Contents } from '../inventory/contents.ts'
import type { Group } from '../inventory/group.ts'
import type { ItemRows } from './item-rows.ts'

/** Raise this with every change to the page or the metadata. The verifier compares only those that have its own wording. */
export const WORDING = 3

export const LICENSE_SCOPE =
  "The record's license covers only its authors' own work. Other people's software in it, such as a runtime, a package or a library within the program, keeps its own license."

const LOADED_VALUES = html`<dd class="soft">The tasks got the values that were loaded in the authors' Python. These override what a module's file defines. A class appears as its heading and its methods, and a function without source text is labelled as bytecode.</dd>`

const MAX_LISTED_FILES = 30

/** What the page and the metadata show, apart from the header. */
export interface Facts {
  readonly summary: Summary
  readonly contents: Contents
  readonly items: ItemRows
  readonly values: { readonly count: number }
  readonly withheld: number
}

function describeVersions({ program }: SecondAbout, { contents }: Facts): string | false {
  const all = contents.severalVersions(program)
  const named = all.slice(0, MAX_LISTED_FILES).map(({ name, count }) => `${count} versions of ${name}`)
  const rest = all.length > named.length ? ', and from several versions of further files' : ''
  return all.length > 0 && `The results come from ${named.join(', ')}${rest}.`
}

function describeWithheld({ withheld }: Facts): string | false {
  return (
    withheld > 0 &&
    `The input and output of ${counted(withheld, 'task')} are withheld, because they also hold items that were removed from the job. The values of their other items cannot be verified.`
  )
}

/** A paragraph for the methods of a paper. */
export function describeMethods(about: SecondAbout, facts: Facts): string {
  const sentences = [
    describeMethod(about, facts.summary),
    describeVersions(about, facts),
    describeWithheld(facts),
  ]
  return sentences.filter(Boolean).join(' ')
}

const soft = (text: Insert): Markup => html`<span class="soft">${text}</span>`

function renderFiles(title: string, { entries, count }: Group): Insert {
  const files = entries.slice(0, MAX_LISTED_FILES)
  const links = files.map(({ name, bytes, path, sha256 }) =>
    sha256 === undefined ? html`${name} ${soft(dataSize(bytes))}` : sizedLink({ name, bytes, path, sha256 }),
  )
  const rest = count > files.length ? [soft(`and ${number(count - files.length)} more`)] : []
  return count > 0 && html`<dt>${title}</dt><dd>${lines([...links, ...rest])}</dd>`
}

function renderRun(about: SecondAbout, { summary, contents }: Facts): Markup {
  const { python, licenses } = summary
  const name = contents.isPython ? 'Python, as WebAssembly' : about.program
  const programs = [...summary.programs].map(
    ([sha256, file]) =>
      html`${file ? sizedLink({ ...file, name }) : `${name} (not in the record)`}<br><code class="soft">SHA-256 ${sha256}</code>`,
  )
  const sent = contents
    .filesOf('packages')
    .entries.map(({ name, version, bytes }) => html`${name} ${version ?? ''} ${soft(dataSize(bytes))}`)
  const distinct = (describe: (one: Settings) => string): Insert =>
    lines([...new Set([...summary.settings.values()].map(describe))])
  const row = (title: string, content: Insert, isShown: boolean): Insert =>
    isShown && html`<dt>${title}</dt><dd>${content}</dd>`
  const runtime = [
    "Python's library and Askee's own code are in data/. ",
    licenses !== undefined && fileLink({ ...licenses, name: 'Licenses of Python and its libraries' }),
  ]
  return html`<h2>What was run</h2>
<dl>
<dt>Purpose</dt><dd>${summary.purpose}</dd>
${python !== undefined && renderPython(about, python)}
${renderFiles("Authors' code", contents.filesOf('code'))}
${renderFiles('Variables', contents.filesOf('variables'))}${python?.isFunction === true && LOADED_VALUES}
${row('Packages sent', lines(sent), sent.length > 0)}
${row(contents.isPython ? 'Interpreter' : 'Program', lines(programs), programs.length > 0)}
${row('Runtime', runtime, contents.filesOf('runtime').count > 0)}
${renderCommand(summary)}
${renderFiles('Shared files', contents.filesOf('shared'))}
${renderFiles('Left out', contents.filesOf('leftOut'))}
${row('Limits of a task', distinct(describeLimits), summary.settings.size > 0)}
${row('Verification', distinct(describeAssurance), summary.settings.size > 0)}
${row('License', [`${about.license}. `, soft(LICENSE_SCOPE)], about.license !== undefined)}
</dl>`
}

function renderItems({ items, values }: Facts): Insert {
  const rows = items.first().map(
    ({ position, item, outcome, isError, isUnverified }) =>
      html`<tr><td>${String(position)}</td><td><code>${item}</code></td><td${isError && html` class="bad"`}><code>${outcome}</code>${isUnverified && soft('unverified')}</td></tr>
`,
  )
  return (
    values.count > 0 &&
    html`<h2>Values</h2>
<table class="values">
<tr><th>Position</th><th>Item</th><th>Value</th></tr>
${rows}</table>
<p class="soft">${rows.length < values.count && `These are the first ${rows.length} of ${number(values.count)} items. `}<a href="${VALUES_PATH}">${VALUES_PATH}</a> has a line of JSON for each item, with its whole value. <code>$omitted</code> marks what has no plain form. To read the values without running the record's code, use <code>askee results RECORD</code>, or in Python <code>askee.results("RECORD")</code>.</p>`
  )
}

function renderTasks(
  { unsent }: SecondAbout,
  { summary: { counts, rows }, values, withheld }: Facts,
): Markup {
  const isFunction = values.count > 0
  const notes = [
    isFunction && 'A task runs a batch of items, and is named after their positions. ',
    rows.length < counts.tasks && `These are the first ${rows.length} tasks. `,
    counts.replaced > 0 &&
      `The job sent ${counted(counts.replaced, 'further task')} that it later replaced, of which the record has only digests. `,
    unsent > 0 && `It never sent ${counted(unsent, 'planned task')}. `,
    counts.lost > withheld &&
      "Some data was no longer on the researcher's computer, and is named only by its digest. ",
  ]
  const hasInputs = rows.some(({ inputs }) => inputs.length > 0)
  return html`<h2>${isFunction ? 'Tasks' : 'Results'}</h2>
<table>
<tr><th>Task</th>${hasInputs && html`<th>Input</th>`}<th>Status</th><th>Output</th><th>Verified by</th></tr>
${rows.map((row) => renderRow(isFunction ? { ...row, preview: [] } : row, hasInputs))}</table>
<p class="soft">${notes}<a href="${TABLE_PATH}">${TABLE_PATH}</a> lists every task with its command. Unpack the record to follow the links.</p>`
}

function renderByline({ authors, orcids, license }: SecondAbout, { started }: Summary): Insert {
  const names = authors.map((name, i) => {
    const orcid = orcids[i]
    return [i > 0 && ', ', orcid ? html`<a href="https://orcid.org/${orcid}">${name}</a>` : name]
  })
  const date = new Date(started).toISOString().slice(0, 10)
  return [
    names,
    authors.length > 0 && ' · ',
    date,
    license !== undefined && ` · ${license} for the authors' own work`,
  ]
}

export function renderPage(about: SecondAbout, facts: Facts): string {
  const { summary } = facts
  const { counts } = summary
  const cautions = [describeVersions(about, facts), describeWithheld(facts)]
  return html`<!DOCTYPE html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${about.title}</title>
<style>${new Markup(STYLE)}
.values td:first-child{min-width:0;width:4.5rem}</style>
</head>
<body>
<header>
<p class="soft">Record of an Askee job</p>
<h1>${about.title}</h1>
<p>${renderByline(about, summary)}</p>
<p>${number(counts.succeeded)} of ${counted(counts.tasks, 'task')} succeeded, on ${counted(about.volunteers.count, 'volunteer computer')}.${counts.tolerated > 0 && ` Another ${number(counts.tolerated)} ended with a nonzero exit code that the authors accept.`}</p>
${cautions.map((text) => text && html`<p class="bad">${text}</p>`)}
</header>
<main>
${renderRun(about, facts)}
${renderItems(facts)}
${renderTasks(about, facts)}
${renderVerification(about, summary)}
<h2>For the methods of a paper</h2>
<blockquote>${describeMethods(about, facts)}</blockquote>
${about.volunteers.count > 0 && renderThanks(about.volunteers)}
</main>
</body>
</html>
`.text
}
