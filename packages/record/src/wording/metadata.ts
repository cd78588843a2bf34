/** `ro-crate-metadata.json`. Raise `WORDING` of page.ts with every change of its output. */
import { describeCrate, type Entity, formatGraph, link } from '../format/metadata.ts'
import { VALUES_PATH } from '../format/paths.ts'
import type { SecondAbout } from '../format/schema.ts'
import { describeMethods, type Facts, LICENSE_SCOPE } from './page.ts'

const THIRD_PARTY_LICENSE = {
  '@id': '#licenses-of-others',
  '@type': 'CreativeWork',
  name: "Other people's software keeps its own licenses",
  description: LICENSE_SCOPE,
}

export function renderMetadata(about: SecondAbout, facts: Facts): string {
  const { summary, contents, values } = facts
  const crate = describeCrate(about, summary)
  const { root, run, files, folders, programs } = crate
  const authors = crate.authors.map((author, i): Entity => {
    const orcid = about.orcids[i]
    return orcid ? { ...author, '@id': `https://orcid.org/${orcid}` } : author
  })
  const packages = contents.filesOf('packages').entries.map(({ name, version }, i) => ({
    '@id': `#package-${i + 1}`,
    '@type': 'SoftwareSourceCode',
    name,
    version,
    license: link(THIRD_PARTY_LICENSE),
  }))
  // A program has no other address than its file, and no other version than its digest.
  for (const program of programs)
    Object.assign(program, {
      name: contents.isPython ? 'Python interpreter' : about.program,
      url: contents.isPython ? 'https://www.python.org/' : program['@id'],
      version: `sha256:${program.sha256}`,
      license: link(THIRD_PARTY_LICENSE),
    })
  for (const folder of folders) if (folder['@id'] === 'data/') folder.license = link(THIRD_PARTY_LICENSE)
  if (values.count > 0) {
    const name = 'Items and values of the function, as JSON Lines'
    const file = { '@id': VALUES_PATH, '@type': 'File', name, encodingFormat: 'application/jsonl' }
    files.push(file)
    root.hasPart = [link(file), ...(root.hasPart as Entity[])]
    run.result = [link(file), ...(run.result as Entity[])]
  }
  root.description = describeMethods(about, facts)
  root.usageInfo = LICENSE_SCOPE
  run.endTime = about.ended
  run.instrument = [...programs, ...packages].map(link)
  if (authors.length > 0) {
    root.author = authors.map(link)
    run.agent = authors.map(link)
  }
  return formatGraph([...Object.values({ ...crate, authors }).flat(), ...packages, THIRD_PARTY_LICENSE])
}
