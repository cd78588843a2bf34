/**
 * Builds the wheel of the Python package, without Python (https://packaging.python.org/specifications/binary-distribution-format).
 * The sources would not do: pip builds inside their folder, which an installer makes read-only.
 */
import { hash } from 'node:crypto'
import { globSync, readFileSync } from 'node:fs'
import { join, sep } from 'node:path'
import { crc32 } from 'node:zlib'
import { parse } from 'smol-toml'
import { z } from 'zod'
import { ZipWriter } from '../packages/record/src/zip/writer.ts'
import { ROOT } from './bundling.ts'

export const PYTHON_PACKAGE = 'packages/python'
const TAG = 'py3-none-any'

/** The `[project]` table of pyproject.toml. It is strict, so that a new field cannot be missing from the wheel unnoticed. */
const projectSchema = z.strictObject({
  name: z.string(),
  version: z.string(),
  description: z.string(),
  readme: z.string().endsWith('.md'),
  'requires-python': z.string(),
  license: z.object({ text: z.string() }),
  classifiers: z.array(z.string()),
  'optional-dependencies': z.record(z.string(), z.array(z.string())),
})

/** Returns the wheel's file name and its content. */
export async function buildWheel(): Promise<[name: string, content: Buffer]> {
  const project = projectSchema.parse(parse(read(PYTHON_PACKAGE, 'pyproject.toml').toString()).project)
  const release = `${project.name}-${project.version}`
  const info = `${release}.dist-info`
  const files = new Map<string, Buffer>()
  const sources = globSync('askee/**/{*.py,py.typed}', { cwd: join(ROOT, PYTHON_PACKAGE, 'src') })
  for (const path of sources.map((path) => path.replaceAll(sep, '/')).sort())
    files.set(path, read(PYTHON_PACKAGE, 'src', path))
  for (const name of ['LICENSE-APACHE', 'LICENSE-MIT']) files.set(`${info}/licenses/${name}`, read(name))
  files.set(`${info}/METADATA`, formatMetadata(project))
  files.set(
    `${info}/WHEEL`,
    joinLines(['Wheel-Version: 1.0', 'Generator: askee', 'Root-Is-Purelib: true', `Tag: ${TAG}`]),
  )
  const digests = [...files].map(
    ([path, content]) => `${path},sha256=${hash('sha256', content, 'base64url')},${content.byteLength}`,
  )
  files.set(`${info}/RECORD`, joinLines([...digests, `${info}/RECORD,,`]))
  return [`${release}-${TAG}.whl`, await zip(files)]
}

function formatMetadata(project: z.infer<typeof projectSchema>): Buffer {
  const extras = Object.entries(project['optional-dependencies']).flatMap(([extra, requirements]) => [
    `Provides-Extra: ${extra}`,
    ...requirements.map((text) => {
      const [requirement, marker] = text.split(/;\s*/)
      return `Requires-Dist: ${requirement}; ${marker === undefined ? '' : `(${marker}) and `}extra == "${extra}"`
    }),
  ])
  return joinLines([
    'Metadata-Version: 2.1',
    `Name: ${project.name}`,
    `Version: ${project.version}`,
    `Summary: ${project.description}`,
    `License: ${project.license.text}`,
    ...project.classifiers.map((classifier) => `Classifier: ${classifier}`),
    `Requires-Python: ${project['requires-python']}`,
    ...extras,
    'Description-Content-Type: text/markdown',
    '',
    read(PYTHON_PACKAGE, project.readme).toString(),
  ])
}

async function zip(files: ReadonlyMap<string, Buffer>): Promise<Buffer> {
  // A fixed date makes the wheel reproducible.
  const writer = new ZipWriter(new Date('2000-01-01'))
  const chunks: Uint8Array[] = []
  for (const [path, content] of files)
    for await (const chunk of writer.entry(path, content.byteLength, crc32(content), [content]))
      chunks.push(chunk)
  return Buffer.concat([...chunks, ...writer.end()])
}

function joinLines(lines: readonly string[]): Buffer {
  return Buffer.from(`${lines.join('\n')}\n`)
}

function read(...path: readonly string[]): Buffer {
  return readFileSync(join(ROOT, ...path))
}
