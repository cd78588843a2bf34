/** `ro-crate-metadata.json`, after RO-Crate 1.3. Folders stand for their files, so its size does not depend on the job's. */
import { describeMethod } from './page.ts'
import { HEADER_PATH, METADATA_PATH, SIGNATURE_PATH, TABLE_PATH } from './paths.ts'
import type { About } from './schema.ts'
import type { Summary } from './summary.ts'
import { toUrl } from './text.ts'

const SPECIFICATION = 'https://w3id.org/ro/crate/1.3'
const FILES = [
  [TABLE_PATH, 'Table of results', 'text/csv'],
  [HEADER_PATH, 'Description of the job, with the digests that cover all other files', 'application/json'],
  [SIGNATURE_PATH, `Ed25519 signature of ${HEADER_PATH}`, 'application/octet-stream'],
] as const
const FOLDERS = {
  'results/': 'Results of the tasks',
  'data/': 'Program, inputs and shared data, by SHA-256',
  'index/': 'Signed manifests, signed receipts and tasks, as JSON Lines',
}

export interface Entity {
  readonly '@id': string
  [property: string]: unknown
}

export const link = ({ '@id': id }: Entity): Entity => ({ '@id': id })

export function renderMetadata(about: About, summary: Summary): string {
  return formatGraph(Object.values(describeCrate(about, summary)).flat())
}

export function formatGraph(graph: readonly Entity[]): string {
  return `${JSON.stringify({ '@context': `${SPECIFICATION}/context`, '@graph': graph }, null, 2)}\n`
}

type Crate = Record<'descriptor' | 'root' | 'run' | 'license', Entity> &
  Record<'files' | 'folders' | 'programs' | 'authors', Entity[]>

/** The entities of version 1, in their order. `wording/metadata.ts` adds to them. */
export function describeCrate(about: About, summary: Summary): Crate {
  const files = FILES.map(([id, name, encodingFormat]) => ({
    '@id': id,
    '@type': 'File',
    name,
    encodingFormat,
  }))
  const folders = Object.entries(FOLDERS)
    .filter(([id]) => id === 'index/' || summary.folders.has(id))
    .map(([id, name]) => ({ '@id': id, '@type': 'Dataset', name }))
  const programs = [...summary.programs].map(([sha256, file]) => ({
    '@id': file?.path === undefined ? `#program-${sha256}` : toUrl(file.path),
    '@type': file?.path === undefined ? 'SoftwareApplication' : ['File', 'SoftwareApplication'],
    name: summary.python ? 'Python interpreter' : about.program,
    encodingFormat: 'application/wasm',
    sha256,
    ...(file && { contentSize: String(file.bytes) }),
  }))
  const authors = about.authors.map((name, i) => ({ '@id': `#author-${i + 1}`, '@type': 'Person', name }))
  const license = {
    '@id': about.license ? `https://spdx.org/licenses/${about.license}` : '#license',
    '@type': 'CreativeWork',
    name: about.license ?? 'No license is stated',
  }
  const run = {
    '@id': `#job-${about.job}`,
    '@type': 'CreateAction',
    name: about.title,
    description: summary.python ? `${about.program}, in Python` : summary.command || summary.purpose,
    startTime: new Date(summary.started).toISOString(),
    instrument: programs.map(link),
    object: folders.filter((folder) => folder['@id'] === 'data/').map(link),
    result: [{ '@id': TABLE_PATH }, ...folders.filter((folder) => folder['@id'] === 'results/').map(link)],
    ...(authors.length > 0 && { agent: authors.map(link) }),
  }
  const root = {
    '@id': './',
    '@type': 'Dataset',
    name: about.title,
    description: describeMethod(about, summary),
    datePublished: about.created,
    license: link(license),
    ...(authors.length > 0 && { author: authors.map(link) }),
    hasPart: [...files, ...folders, ...programs.filter((program) => !program['@id'].startsWith('#'))].map(
      link,
    ),
    mentions: link(run),
  }
  const descriptor = {
    '@id': METADATA_PATH,
    '@type': 'CreativeWork',
    conformsTo: { '@id': SPECIFICATION },
    about: link(root),
  }
  return { descriptor, root, run, files, folders, programs, authors, license }
}
