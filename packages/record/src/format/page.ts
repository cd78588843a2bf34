/** `ro-crate-preview.html` of version 1. The page of later versions, in `wording/`, reuses some of its parts. */
import { TABLE_PATH, visible } from './paths.ts'
import { ANSWER_FILE } from './python.ts'
import type { About } from './schema.ts'
import {
  type NamedFile,
  type PythonProgram,
  type Row,
  type Settings,
  type Summary,
  VERIFICATIONS,
} from './summary.ts'
import { binarySize, counted, dataSize, duration, number, roughly, toUrl } from './text.ts'

export const STYLE = `:root{color-scheme:light dark;--soft:#59636e;--line:#d1d9e0;--shade:#f4f6f8;--link:#0b57b8;--bad:#b3261e}
@media(prefers-color-scheme:dark){:root{--soft:#a3adb8;--line:#3d444d;--shade:#1d2229;--link:#7ab7ff;--bad:#ff9a91}}
body{font:16px/1.55 system-ui,sans-serif;max-width:62rem;margin:0 auto;padding:2.5rem 1.25rem;overflow-wrap:anywhere}
h1{font-size:2rem;line-height:1.2;margin:.2rem 0 .5rem}h2{font-size:1.25rem;margin:2.4rem 0 .6rem}
p{max-width:46rem}a{color:var(--link)}.soft,dt,th{color:var(--soft)}.bad{color:var(--bad)}header p{margin:.2rem 0}
code,pre{font:.875rem/1.5 ui-monospace,monospace}pre,blockquote{background:var(--shade);border-radius:6px;margin:.6rem 0;padding:.8rem 1rem;white-space:pre-wrap}
dl{display:grid;grid-template-columns:8rem 1fr;gap:.4rem 1rem}dd{margin:0;min-width:0}dd p{margin:0}
table{border-collapse:collapse;width:100%;font-size:.925rem}th{font-weight:500;text-align:left}
td,th{border-bottom:1px solid var(--line);padding:.45rem 1rem .45rem 0;vertical-align:top;min-width:4.5rem}
td code{display:block;padding-left:1.5em;text-indent:-1.5em}td:first-child{min-width:9rem}td span code{display:inline;padding:0}`

/** Markup that is safe to insert. Everything else that {@link html} receives is text. */
export class Markup {
  readonly text: string
  constructor(text: string) {
    this.text = text
  }
}
export type Insert = Markup | string | false | readonly Insert[]

export function html(parts: TemplateStringsArray, ...values: readonly Insert[]): Markup {
  const render = (value: Insert | undefined): string => {
    if (value instanceof Markup) return value.text
    if (typeof value === 'string') return visible(value).replace(/[&<>"']/g, (c) => `&#${c.charCodeAt(0)};`)
    return value ? value.map(render).join('') : ''
  }
  return new Markup(parts.map((part, i) => part + render(values[i])).join(''))
}

export function lines(items: readonly Insert[]): Insert {
  return items.map((item, i) => (i === 0 ? item : html`<br>${item}`))
}

/** A paragraph for the methods of a paper. */
export function describeMethod(
  about: About,
  { counts, verifications, hasLeftOutFiles, python }: Summary,
): string {
  const ways = [...verifications].map(([kind, count]) => `${VERIFICATIONS[kind]} (${counted(count, 'task')})`)
  const unfinished = counts.tasks - counts.results + about.unsent
  return [
    `We ran ${python?.isFunction ? 'the Python function ' : ''}${about.program} as ${counted(counts.tasks, 'task')} on ${counted(about.volunteers.count, 'volunteer computer')} with Askee, which executes WebAssembly deterministically.`,
    counts.failed > 0 && `The program failed in ${counted(counts.failed, 'task')}.`,
    counts.tolerated > 0 &&
      `In ${counted(counts.tolerated, 'task')}, the program ended with a nonzero exit code that we accept.`,
    unfinished > 0 && `${counted(unfinished, 'task')} gave no result.`,
    ways.length > 0 && `Results were accepted on these grounds: ${ways.join('; ')}.`,
    !hasLeftOutFiles && counts.lost === 0
      ? 'The program, inputs and results are in a record, from which each result can be recomputed bit for bit with the command "askee verify".'
      : 'A record holds the program, inputs and results, or names them by their SHA-256. With those data, each result can be recomputed bit for bit with the command "askee verify".',
    `The record (job ${about.job.slice(0, 12)}, Askee ${about.askee}) is signed with the key ${about.signer}.`,
  ]
    .filter(Boolean)
    .join(' ')
}

export function fileLink({ name, path, sha256 }: NamedFile): Markup {
  return path === undefined
    ? html`${name} <span class="soft">(left out; SHA-256 <code>${sha256}</code>)</span>`
    : html`<a href="${toUrl(path)}">${name}</a>`
}

export function sizedLink(file: NamedFile): Markup {
  return html`${fileLink(file)} <span class="soft">${dataSize(file.bytes)}</span>`
}

export function describeLimits({ wallTime, memoryBytes, outputBytes, fuel }: Settings): string {
  return `${duration(wallTime)} of CPU time, ${binarySize(memoryBytes)} of memory, ${binarySize(outputBytes)} of output, and about ${roughly(fuel)} instructions`
}

export function describeAssurance({ assurance, f }: Settings): string {
  if (assurance === 'checked') return "The researcher's checker judges each result."
  const setting = `(mode ${assurance}, f = ${f})`
  if (f === 0) return `A single volunteer is trusted ${setting}.`
  const exception = assurance === 'adaptive' ? ', but one that has proven reliable may work alone' : ''
  return `Set to tolerate ${counted(f, 'dishonest volunteer')} in each task${exception} ${setting}.`
}

/** Keeps the line breaks and the indentation, which {@link html} would escape. */
function renderCode(text: string): Markup {
  const rows = text.replaceAll('\t', '    ').split(/\r?\n/)
  return html`<pre>${lines(rows)}</pre>`
}

export function renderPython({ program }: About, { isFunction, file, sources }: PythonProgram): Markup {
  if (!isFunction) return html`<dt>Python script</dt><dd>${file ? sizedLink(file) : program}</dd>`
  const input = file ? fileLink({ ...file, name: "first task's input" }) : "first task's input"
  const place =
    sources.length > 0
      ? html`These definitions are quoted from the ${input}, a pickle that also has the arguments and the variables.`
      : html`No source text was found in the ${input}, a pickle with the function or its name, and the arguments.`
  return html`<dt>Python function</dt><dd><code>${program}</code>${sources.map(renderCode)}
<p class="soft">${place} Imported modules are among the shared files. Do not unpickle an input that you do not trust.</p></dd>`
}

export function renderCommand({ command, python }: Summary): Insert {
  if (python === undefined)
    return command !== '' && html`<dt>First command</dt><dd><code>${command}</code></dd>`
  return html`<dt>First command</dt><dd>${!python.isFunction && html`<code>${python.command}</code>`}<details><summary class="soft">Show the code that starts the ${python.isFunction ? 'function' : 'script'}</summary>${renderCode(command)}</details></dd>`
}

function renderShared({ shared, hasMoreShared, hasSupportFiles, licenses }: Summary): Insert {
  const items = [
    ...[...shared.values()].map(sizedLink),
    ...(hasMoreShared ? [html`<span class="soft">Further files are in data/.</span>`] : []),
    ...(hasSupportFiles
      ? [html`<span class="soft">Python's libraries and Askee's own code are in data/.</span>`]
      : []),
    ...(licenses ? [fileLink({ ...licenses, name: 'Licenses of Python and its libraries' })] : []),
  ]
  return items.length > 0 && html`<dt>Shared files</dt><dd>${lines(items)}</dd>`
}

function renderRun(about: About, summary: Summary): Markup {
  const { python } = summary
  const name = python ? 'Python, as WebAssembly' : about.program
  const programs = [...summary.programs].map(
    ([sha256, file]) =>
      html`${file ? sizedLink({ ...file, name }) : `${name} (lost)`}<br><code class="soft">SHA-256 ${sha256}</code>`,
  )
  const settings = [...summary.settings.values()]
  const distinct = (describe: (one: Settings) => string): Insert =>
    lines([...new Set(settings.map(describe))])
  return html`<h2>What was run</h2>
<dl>
<dt>Purpose</dt><dd>${summary.purpose}</dd>
${python !== undefined && renderPython(about, python)}
<dt>${python ? 'Interpreter' : 'Program'}</dt><dd>${lines(programs)}</dd>
${renderCommand(summary)}
${renderShared(summary)}
<dt>Limits of a task</dt><dd>${distinct(describeLimits)}</dd>
<dt>Verification</dt><dd>${distinct(describeAssurance)}</dd>
</dl>`
}

export function renderRow(
  { name, status, preview, verification, inputs, outputs }: Row,
  hasInputs: boolean,
): Markup {
  const output = [
    preview.map((text) => html`<code>${text}</code>`),
    outputs.map((file) => html`${fileLink(file)} `),
  ]
  return html`<tr><td>${name}</td>${hasInputs && html`<td>${lines(inputs.map(fileLink))}</td>`}<td${status !== 'ok' && html` class="bad"`}>${status}</td><td>${output}</td><td>${verification}</td></tr>
`
}

const BATCHES = html`<p>A task runs a batch of calls, and is usually named after the position of its first item, counted from 0. Its output shows the start of each call's answer. All answers are in its file ${ANSWER_FILE}, in Askee's binary encoding.</p>
`

function renderResults({ unsent }: About, { counts, rows, python }: Summary): Markup {
  const notes = [
    rows.length < counts.tasks && `These are the first ${rows.length} tasks. `,
    counts.replaced > 0 &&
      `The job sent ${counted(counts.replaced, 'further task')} that it later replaced. `,
    unsent > 0 && `It never sent ${counted(unsent, 'planned task')}. `,
    counts.lost > 0 &&
      "Some data was no longer on the researcher's computer, and is named only by its digest. ",
  ]
  const hasInputs = rows.some(({ inputs }) => inputs.length > 0)
  return html`<h2>Results</h2>
${python?.isFunction === true && BATCHES}<table>
<tr><th>Task</th>${hasInputs && html`<th>Input</th>`}<th>Status</th><th>Output</th><th>Verified by</th></tr>
${rows.map((row) => renderRow(row, hasInputs))}</table>
<p class="soft">${notes}<a href="${TABLE_PATH}">${TABLE_PATH}</a> lists every task with its command. Unpack the record to follow the links.</p>`
}

export function renderVerification({ signer }: About, { verifications, receipts, counts }: Summary): Markup {
  const ways = [...verifications].map(
    ([kind, count]) => html`<li>${counted(count, 'task')}: ${VERIFICATIONS[kind]}</li>`,
  )
  return html`<h2>How the results were verified</h2>
<ul>${ways}</ul>
<p>${counts.resumed > 0 && `In ${counted(counts.resumed, 'task')}, a volunteer continued from another's checkpoint. `}Volunteers sign a receipt for each result. The record has ${number(receipts.signed)} of ${counted(receipts.returned, 'receipt')}.${receipts.signed < receipts.returned && " The others are withheld to protect their volunteers' privacy."}</p>
<p>To check this record yourself, install Askee and run the command below. It checks every digest and signature, and computes a random sample of the tasks again in a sandbox, without a network. Add <code>--all</code> for every task.</p>
<pre>askee verify RECORD.zip</pre>
<p>Anybody can make a record under a new key. Check that the command prints the key that the authors have published. This record names <code>${signer}</code>.</p>`
}

export function renderThanks({ count, names }: About['volunteers']): Markup {
  const others = count - names.length
  const thanked = [
    ...names.map((name) => html`<bdi>${name}</bdi>`),
    ...(others > 0 ? [counted(others, names.length > 0 ? 'other volunteer' : 'volunteer')] : []),
  ]
  const listed = thanked.map((one, i) => [i === 0 ? '' : i === thanked.length - 1 ? ' and ' : ', ', one])
  return html`<h2>Thanks</h2>
<p>We thank ${listed} for lending computing time.</p>`
}

export function renderPage(about: About, summary: Summary): string {
  const { counts } = summary
  const byline = [
    about.authors.join(', '),
    new Date(summary.started).toISOString().slice(0, 10),
    about.license,
  ]
  return html`<!DOCTYPE html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${about.title}</title>
<style>${new Markup(STYLE)}</style>
</head>
<body>
<header>
<p class="soft">Record of an Askee job</p>
<h1>${about.title}</h1>
<p>${byline.filter(Boolean).join(' · ')}</p>
<p>${number(counts.succeeded)} of ${counted(counts.tasks, 'task')} succeeded, on ${counted(about.volunteers.count, 'volunteer computer')}.${counts.tolerated > 0 && ` Another ${number(counts.tolerated)} ended with a nonzero exit code that the authors accept.`}</p>
</header>
<main>
${renderRun(about, summary)}
${renderResults(about, summary)}
${renderVerification(about, summary)}
<h2>For the methods of a paper</h2>
<blockquote>${describeMethod(about, summary)}</blockquote>
${about.volunteers.count > 0 && renderThanks(about.volunteers)}
</main>
</body>
</html>
`.text
}
