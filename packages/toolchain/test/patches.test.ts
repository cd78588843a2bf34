import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { applyPatches } from '../src/patches.ts'

const SOURCE = 'one\n\ntwo\nthree\nfour\n'
const FIRST = `Why this changes

- A list in the description.

--- a/a.c
+++ b/a.c
@@ -1,3 +1,4 @@
 one

+$& half
 two
@@ -4,2 +5 @@ a function
 three
-four
--- a/b.c
+++ b/b.c
@@ -1 +1,2 @@
+zero
 one
`
const SECOND = '--- a/a.c\n+++ b/a.c\n@@ -3,2 +3,2 @@\n $& half\n-two\n+2\n'

async function apply(source: string, ...texts: string[]): Promise<Record<string, string>> {
  const folder = mkdtempSync(join(tmpdir(), 'askee-patches-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  for (const file of ['a.c', 'b.c']) writeFileSync(join(folder, file), source)
  const patches = texts.map((text, index) => ({ name: `${index}.patch`, text }))
  return Object.fromEntries(await applyPatches(patches, folder))
}

it.each(['\n', '\r\n'])('WSM-6 applies a series of patches whose lines end in %j', async (ending) => {
  const convert = (text: string): string => text.replaceAll('\n', ending)
  expect(await apply(convert(SOURCE), convert(FIRST), convert(SECOND))).toEqual({
    'a.c': 'one\n\n$& half\n2\nthree\n',
    'b.c': `zero\n${SOURCE}`,
  })
})

it.each([
  ['its context differs', SOURCE.replace('three', 'three ')],
  ['a line that it removes differs', SOURCE.replace('four', '4')],
  ['its lines have moved', SOURCE.replace('three', '\nthree')],
])('WSM-6 refuses a hunk if %s', async (_, source) => {
  await expect(apply(source, FIRST)).rejects.toThrow(
    /^the patch 0\.patch does not apply to .*a\.c, at line 4$/,
  )
})
