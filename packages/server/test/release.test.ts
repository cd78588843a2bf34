import { execFile } from 'node:child_process'
import { hash } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { promisify } from 'node:util'
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest'
import { copyRelease } from '../src/installers/release.ts'
import { createCertificate } from './support.ts'

let root: string
let site: string
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'askee-release-'))
  site = join(root, 'site')
})
afterEach(() => rmSync(root, { recursive: true }))

function createRelease(version: string, contents: Readonly<Record<string, string>>): string {
  const folder = join(root, version)
  mkdirSync(folder)
  const files = Object.entries(contents).map(([name, content]) => {
    writeFileSync(join(folder, basename(name)), content)
    return { name, size: content.length, sha256: hash('sha256', content) }
  })
  writeFileSync(join(folder, 'release.json'), JSON.stringify({ version, files }))
  return folder
}

it('DIS-6 replaces the installers of the previous release, and keeps other files', async () => {
  await copyRelease(createRelease('1', { 'a-1.exe': 'old', 'a.whl': 'wheel' }), site)
  writeFileSync(join(site, 'own.rpm'), 'own')
  await copyRelease(createRelease('2', { 'a-2.exe': 'new' }), site)
  expect(readdirSync(site).sort()).toEqual(['a-2.exe', 'own.rpm', 'release.json'])
})

it('DIS-6 copies only the files that differ from their digests', async () => {
  const release = createRelease('1', { 'a.exe': 'a', 'b.dmg': 'b' })
  await copyRelease(release, site)
  writeFileSync(join(site, 'b.dmg'), 'x')
  const copied: string[] = []
  await copyRelease(join(release, 'release.json'), site, { onFile: (name) => copied.push(name) })
  expect(copied).toEqual(['b.dmg'])
})

it.each([
  ['changed', 'expected the SHA-256'],
  ['much too long', 'expected at most 7 bytes'],
])('DIS-6 changes no installer if one file is %s', async (content, problem) => {
  await copyRelease(createRelease('1', { 'a.exe': 'old' }), site)
  const release = createRelease('2', { 'a.exe': 'new', 'b.dmg': 'content' })
  writeFileSync(join(release, 'b.dmg'), content)
  await expect(copyRelease(release, site)).rejects.toThrow(problem)
  expect(readdirSync(site).sort()).toEqual(['a.exe', 'release.json'])
  expect(readFileSync(join(site, 'a.exe'), 'utf8')).toBe('old')
})

it('DIS-6 refuses a file name that leaves the folder', async () => {
  await expect(copyRelease(createRelease('1', { '../a.exe': 'a' }), site)).rejects.toThrow('does not list')
})

it('DIS-6 downloads a release over https, and follows redirects only to https', async () => {
  const release = createRelease('1', { 'a.exe': 'content' })
  const certificate = createCertificate(1, 'localhost')
  writeFileSync(join(root, 'ca.pem'), certificate.cert)
  const server = createServer(certificate, ({ url = '', headers }, response) => {
    const name = basename(url)
    if (url.startsWith('/files/')) return void response.end(readFileSync(join(release, name)))
    const scheme = url.startsWith('/releases/download/v1/') ? 'https' : 'http'
    response.writeHead(302, { location: `${scheme}://${headers.host}/files/${name}` }).end()
  })
  onTestFinished(() => void server.close())
  await once(server.listen(0, 'localhost'), 'listening')
  const host = `localhost:${(server.address() as AddressInfo).port}`
  // Node reads additional certificates only at its start.
  const script = 'const [, module, ...args] = process.argv; await (await import(module)).copyRelease(...args)'
  const module = new URL('../src/installers/release.ts', import.meta.url).href
  const copy = (place: string): Promise<unknown> =>
    promisify(execFile)(process.execPath, ['--input-type=module', '--eval', script, module, place, site], {
      env: { ...process.env, NODE_EXTRA_CA_CERTS: join(root, 'ca.pem') },
    })

  await expect(copyRelease(`http://${host}/files`, site)).rejects.toThrow('expected a folder, or an https')
  await expect(copy(`https://${host}/insecure`)).rejects.toThrow('to an address without https')
  await copy(`https://${host}/releases/tag/v1`)
  expect(readFileSync(join(site, 'a.exe'), 'utf8')).toBe('content')
})
