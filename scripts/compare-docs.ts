/**
 * `npx node scripts/compare-docs.ts COMMIT`: lists the options, error codes, file names and numbers that the Markdown files had
 * at that commit and lack now. After a rewrite, each must stand in the source or be no longer true.
 */
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { listProjectFiles } from './test-names.ts'

const KINDS: Readonly<Record<string, RegExp>> = {
  option: /(?<![\w-])--[a-z][a-z0-9-]+|\bASKEE_[A-Z_]+/g,
  code: /(?<=`)[a-z-]+\/[a-z-]+(?=`)/g,
  file: /(?<![\w/.-])[\w/.-]*\w\.(?:jsonl?|db|ts|py|toml|ya?ml|log|pem|key|wasm|csv|txt|service|rs|sock|tla|html|png|zip|exe|deb)\b/g,
  number:
    /(?<![\w.,-])\d+(?:[.,]\d+)*(?: (?:%|[kKMGT]i?B|[kM]bit|ms|s\b|(?:second|minute|hour|day|byte|bit)s?))?/g,
}
const SOURCE = /^(?!test\/|.*\/test\/).*\.(?:tsx?|js|rs|py|toml|ya?ml|sh|service|nsi|tla)$/

const [commit] = process.argv.slice(2)
if (commit === undefined) throw new Error('Usage: npx node scripts/compare-docs.ts COMMIT')

const files = listProjectFiles().filter((file) => existsSync(file))
const docs = readAll(/\.md$/)
const source = readAll(SOURCE) + files.join('\n')
const oldPages = git('ls-tree', '-r', '--name-only', commit)
  .split('\n')
  .filter((file) => file.endsWith('.md'))
  .map((page) => [page, git('show', `${commit}:${page}`)] as const)

for (const [kind, pattern] of Object.entries(KINDS)) {
  const present = findAll(docs, pattern)
  for (const [page, text] of oldPages) {
    for (const item of findAll(text, pattern).difference(present)) {
      if (kind !== 'number' && docs.includes(item)) continue
      // A number without a unit occurs in the source by chance.
      const isInSource = (kind !== 'number' || item.includes(' ')) && source.includes(item)
      console.log([kind, page, item, isInSource ? 'in the source' : 'absent'].join('\t'))
    }
  }
}

/** Ignores the targets of links. */
function findAll(text: string, pattern: RegExp): Set<string> {
  return new Set(text.replace(/\]\([^)]*\)/g, ']').match(pattern))
}

function readAll(pattern: RegExp): string {
  return files
    .filter((file) => pattern.test(file))
    .map((file) => readFileSync(file, 'utf8'))
    .join('\n')
}

function git(...args: readonly string[]): string {
  return execFileSync('git', args, { encoding: 'utf8', maxBuffer: 2 ** 26 })
}
