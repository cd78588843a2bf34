import { globSync, readFileSync } from 'node:fs'
import { expect, it } from 'vitest'

it('keeps every name that a release has exported', async () => {
  const lines = readFileSync('test/meta/released-exports.txt', 'utf8').trim().split(/\r?\n/)
  expect(lines.length).toBeGreaterThan(2000)
  const missing = []
  for (const line of lines) {
    const [path = '', name = ''] = line.split(': ')
    if (!(name in (await import(path)))) missing.push(line)
  }
  expect(missing).toEqual([])
})

it('exports no path by a wildcard, which would make each new file a promise', () => {
  const paths = globSync('{apps,packages}/*/package.json').flatMap((file) =>
    Object.keys(JSON.parse(readFileSync(file, 'utf8')).exports ?? {}).map((path) => `${file}: ${path}`),
  )
  expect(paths.filter((path) => path.includes('*'))).toEqual([])
})
