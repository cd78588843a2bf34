import { existsSync, readFileSync } from 'node:fs'
import { posix } from 'node:path'
import { describe, expect, it } from 'vitest'
import { REFERENCE_PAGE, renderLimitsReference } from '../../scripts/limits-reference.ts'
import { renderSchedulerReference, SCHEDULER_PAGE } from '../../scripts/scheduler-reference.ts'
import { listProjectFiles } from '../../scripts/test-names.ts'

const files = listProjectFiles().filter((file) => existsSync(file))
const pages = files.filter((file) => file.endsWith('.md'))
const anchors = new Map(pages.map((page) => [page, listAnchors(page)]))
const links = pages.flatMap(listRelativeLinks)

function readWithoutCodeBlocks(page: string): string {
  return readFileSync(page, 'utf8').replace(/^ *```[\s\S]*?^ *```/gm, '')
}

/** The anchors that GitHub gives to a page's headings. */
function listAnchors(page: string): Set<string> {
  const found = new Set<string>()
  for (const [, heading = ''] of readWithoutCodeBlocks(page).matchAll(/^#+ (.*)$/gm)) {
    const slug = heading
      .toLowerCase()
      .replace(/[^\p{L}\p{N}_ -]/gu, '')
      .replaceAll(' ', '-')
    let anchor = slug
    for (let repeat = 1; found.has(anchor); repeat++) anchor = `${slug}-${repeat}`
    found.add(anchor)
  }
  return found
}

function listRelativeLinks(page: string): { page: string; target: string; anchor: string }[] {
  const prose = readWithoutCodeBlocks(page).replace(/`[^`\n]*`/g, '')
  return [...prose.matchAll(/\]\((?![a-z]+:)([^)#\s]*)#?([^)\s]*)/g)].map(([, path, anchor = '']) => ({
    page,
    target: path ? posix.join(posix.dirname(page), decodeURI(path)) : page,
    anchor,
  }))
}

describe('the documentation', () => {
  it('OPS-2 links only to files and headings that exist', () => {
    const broken = links.filter(({ target, anchor }) =>
      anchor !== '' && target.endsWith('.md') ? !anchors.get(target)?.has(anchor) : !existsSync(target),
    )
    expect(broken.map(({ page, target, anchor }) => `${page}: ${target}#${anchor}`)).toEqual([])
  })

  it('OPS-2 links to every page under docs from another page', () => {
    const linked = new Set(links.filter(({ page, target }) => page !== target).map(({ target }) => target))
    expect(pages.filter((page) => page.startsWith('docs/') && !linked.has(page))).toEqual([])
  })

  it('OPS-2 has every page that a message or comment names', () => {
    const named = files
      .filter((file) => /\/src\/.*\.(tsx?|rs|py)$/.test(file))
      .flatMap((file) => readFileSync(file, 'utf8').match(/(?<![\w/])docs\/[\w/-]+\.md/g) ?? [])
    expect(named).not.toEqual([])
    expect(named.filter((page) => !anchors.has(page))).toEqual([])
  })

  it('OPS-2 states the limits and defaults of the code', () => {
    const remedy = 'the page is outdated; run: npx node scripts/limits-reference.ts'
    expect(readFileSync(REFERENCE_PAGE, 'utf8'), remedy).toBe(renderLimitsReference())
  })

  it("CMP-22 lists the scheduler's rules as the code has them", () => {
    const remedy = 'the page is outdated; run: npx node scripts/scheduler-reference.ts'
    expect(readFileSync(SCHEDULER_PAGE, 'utf8'), remedy).toBe(renderSchedulerReference())
  })
})
