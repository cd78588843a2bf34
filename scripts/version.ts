/**
 * Copies the version in the root package.json to the files in which npm, Cargo, pip and the programs need a literal.
 * `npm version` runs it. With `--check`, it only names the files that differ.
 */
import { globSync, readFileSync, writeFileSync } from 'node:fs'

const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { version: string }

/** File patterns, each with the text that precedes a copy of the version. */
const COPIES: Readonly<Record<string, string>> = {
  '{apps,packages,installers/npm}/*/package.json': '"(?:version|askee|@askee/[\\w-]+)": "',
  'package-lock.json': '"(?:askee|@askee/[\\w-]+)(?:",\\s+"version)?": "',
  'native-sandbox/Cargo.toml': '^version = "',
  'native-sandbox/Cargo.lock': 'name = "askee-[\\w-]+"\\nversion = "',
  'packages/python/pyproject.toml': '^version = "',
  'apps/agent/src/version.ts': "AGENT_VERSION = '",
  'packages/sandbox/src/native/shipped.ts': "NATIVE_VERSION = '",
  '{README,docs/install,docs/researchers/jobs}.md': '/askee-',
}

for (const [pattern, prefix] of Object.entries(COPIES)) {
  for (const file of globSync(pattern)) {
    const text = readFileSync(file, 'utf8')
    const updated = text.replace(new RegExp(`(?<=${prefix})\\d+\\.\\d+\\.\\d+`, 'gm'), version)
    if (updated === text) continue
    if (process.argv.includes('--check')) {
      process.stderr.write(`${file} does not have version ${version}; run npm run version\n`)
      process.exitCode = 1
    } else writeFileSync(file, updated)
  }
}
