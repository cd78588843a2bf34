import { readdir, readFile } from 'node:fs/promises'
import { homedir, hostname, release, tmpdir, type } from 'node:os'
import { basename, join } from 'node:path'
import { AGENT_VERSION } from '@askee/agent/version'
import type { SelfTestCheck } from './checks.ts'

const LABELS = { passed: 'passed', failed: 'FAILED', unchecked: 'not checked' } as const

export function formatCheck({ name, status, detail }: SelfTestCheck): string {
  return `${LABELS[status].padEnd(13)}${name.padEnd(16)}${detail}`
}

export function summarize(checks: readonly SelfTestCheck[]): string {
  const counts = Object.entries(LABELS).map(([status, label]) => {
    return `${checks.filter((one) => one.status === status).length} ${label.toLowerCase()}`
  })
  return counts.join(', ')
}

/** Removes the names of the user and the computer, which error messages may contain. */
export function removePersonalData(text: string): string {
  const folders = [tmpdir(), homedir()].filter((folder) => folder.length > 1)
  const withoutFolders = folders.reduce((rest, folder) => rest.replaceAll(folder, '…'), text)
  const names = new Set([basename(homedir()), hostname()])
  // Only parts of paths and addresses count, because a user may be called "the".
  return withoutFolders.replace(/(?<=[\\/@])[^\\/@:'"\s]+/g, (part) => (names.has(part) ? '…' : part))
}

/** Returns one HTML page with the checks and the screenshots in `folder`. */
export async function renderReport(checks: readonly SelfTestCheck[], folder: string): Promise<string> {
  const escapeHtml = (text: string): string => text.replace(/[&<>]/g, (sign) => `&#${sign.charCodeAt(0)};`)
  const rows = checks.map(
    ({ name, status, detail }) =>
      `<tr class="${status}"><td>${LABELS[status]}<th>${name}<td>${escapeHtml(detail)}`,
  )
  const names = (await readdir(folder)).filter((name) => name.endsWith('.png'))
  const images = await Array.fromAsync(
    names,
    async (name) =>
      `<img alt="${name}" src="data:image/png;base64,${await readFile(join(folder, name), 'base64')}">`,
  )
  return `<!doctype html><html lang="en"><meta charset="utf-8"><title>Askee's self-test</title>
<style>body{font:16px/1.4 sans-serif;margin:2em}td,th{padding:.3em 1em .3em 0;text-align:left;vertical-align:top}
th,td:first-child{white-space:nowrap}.failed{color:#b00020}.unchecked{color:#666}
img{max-width:100%;max-height:480px;margin:1.5em 1em 0 0;border:1px solid #ccc}</style>
<h1>Askee's self-test: ${summarize(checks)}</h1>
<p>Askee ${AGENT_VERSION} on ${type()} ${escapeHtml(release())}, ${process.arch}, on ${new Date().toISOString().slice(0, 10)}</p>
<table>${rows.join('\n')}</table>
${images.join('\n')}
`
}
