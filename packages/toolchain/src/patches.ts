/** Applies the unified diffs in runtime/patches, because not every system has a `patch` program. */
import { readdirSync, readFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { AskeeError } from '@askee/core'

const PATCHES = fileURLToPath(new URL('../runtime/patches/', import.meta.url))
const FILE_HEADER = /^--- a\/.*\n\+\+\+ b\/(.*)\n/m
const HUNK_HEADER = /^@@ -(\d+)(?:,\d+)? \+.*\n/m

export interface Patch {
  readonly name: string
  /** A description, followed by a unified diff with context. It can change files, but not create or delete them. */
  readonly text: string
}

/** Returns the patches for one upstream project, in the order in which they apply. */
export function readPatches(project: 'libc' | 'flang' | 'f2c'): Patch[] {
  const folder = join(PATCHES, project)
  return readdirSync(folder)
    .filter((name) => name.endsWith('.patch'))
    .sort()
    .map((name) => ({ name, text: readFileSync(join(folder, name), 'utf8') }))
}

/**
 * Returns the new text of each file that the patches change, by its path in `folder`. The folder itself is only read.
 * @throws AskeeError `cli/toolchain` unless every hunk matches exactly, at its line
 */
export async function applyPatches(patches: readonly Patch[], folder: string): Promise<Map<string, string>> {
  const patched = new Map<string, string>()
  for (const { name, text } of patches) {
    for (const [file, hunks] of splitAtHeaders(withLineFeeds(text), FILE_HEADER)) {
      const path = join(folder, file)
      const source = patched.get(file) ?? withLineFeeds(await readFile(path, 'utf8'))
      patched.set(file, applyHunks(source, hunks, `the patch ${name} does not apply to ${path}`))
    }
  }
  return patched
}

function applyHunks(source: string, hunks: string, failure: string): string {
  const lines = source.split('\n')
  // From the last to the first, so that the line numbers of the remaining hunks stay valid.
  for (const [firstLine, body] of splitAtHeaders(hunks, HUNK_HEADER).reverse()) {
    const start = Number(firstLine) - 1
    const [before, after] = [linesWithout('+', body), linesWithout('-', body)]
    if (before.some((line, index) => line !== lines[start + index]))
      throw new AskeeError('cli/toolchain', `${failure}, at line ${firstLine}`)
    lines.splice(start, before.length, ...after)
  }
  return lines.join('\n')
}

/** Returns one side of a hunk. An empty line counts as context. */
function linesWithout(marker: '+' | '-', body: string): string[] {
  const lines = body.replace(/\n$/, '').split('\n')
  return lines.filter((line) => !line.startsWith(marker)).map((line) => line.slice(1))
}

/** Returns what each header captures, with the text up to the next header. */
function splitAtHeaders(text: string, header: RegExp): [captured: string, body: string][] {
  const [, ...parts] = text.split(header)
  return parts.flatMap((part, index) => (index % 2 === 0 ? [[part, parts[index + 1] ?? '']] : []))
}

function withLineFeeds(text: string): string {
  return text.replaceAll('\r\n', '\n')
}
