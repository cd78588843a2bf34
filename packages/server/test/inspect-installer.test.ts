import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import * as fc from 'fast-check'
import { afterAll, expect, it } from 'vitest'
import { inspectInstaller } from '../src/installers/inspect.ts'
import { createDiskImage, createExecutable } from './installers.ts'

const folder = mkdtempSync(join(tmpdir(), 'askee-inspect-'))
afterAll(() => rmSync(folder, { recursive: true }))

function inspect(name: string, content: string | Uint8Array): ReturnType<typeof inspectInstaller> {
  writeFileSync(join(folder, name), content)
  return inspectInstaller(join(folder, name))
}

function createDebianPackage(control: string): Buffer {
  const tar = gzipSync(Buffer.concat([Buffer.alloc(512), Buffer.from(control)]))
  const header = (name: string, size: number): string => `${name.padEnd(48)}${String(size).padEnd(10)}\`\n`
  const start = `!<arch>\n${header('debian-binary', 4)}2.0\n${header('control.tar.gz', tar.length)}`
  return Buffer.concat([Buffer.from(start), tar])
}

it('DIS-6 reads the CPU and the signature of a Windows installer from its content, not its name', async () => {
  expect(await inspect('signed-arm64.exe', createExecutable())).toMatchObject({
    processor: 'x64',
    signature: 'none',
    opensInvitation: false,
  })
  const signed = createExecutable({ isSigned: true, opensInvitation: true })
  expect(await inspect('a.exe', signed)).toMatchObject({ signature: 'signed', opensInvitation: true })
  expect(await inspect('cut.exe', signed.subarray(0, -1))).toMatchObject({ signature: 'none' })
})

it.each([
  ['none', {}],
  ['none', { 65536: 8 }],
  ['signed', { 65536: 100 }],
  ['notarized', { 65536: 100, 65538: 100 }],
])('DIS-6 finds the signature %s in a disk image with the slots %j', async (signature, slots) => {
  expect(await inspect('a-arm64.dmg', createDiskImage(slots))).toMatchObject({
    processor: 'arm64',
    signature,
  })
})

it('DIS-6 distinguishes the Debian package of the command from that of the app, even after renaming', async () => {
  const command = createDebianPackage('Package: askee\nArchitecture: arm64\n')
  expect(await inspect('app_amd64.deb', command)).toMatchObject({ hasApp: false, processor: 'arm64' })
  const app = createDebianPackage('Package: askee-desktop\nArchitecture: amd64\n')
  expect(await inspect('b.deb', app)).toMatchObject({ hasApp: true, processor: 'x64', signature: 'none' })
})

it('DIS-6 does not count the npm package or an installer without Electron as the app', async () => {
  for (const name of ['askee-1.0.0.tgz', 'Askee-1.0.0-x64-browser-setup.exe'])
    expect(await inspect(name, '')).toMatchObject({ hasApp: false })
})

it('DIS-6 ignores folders, missing files and other names', async () => {
  mkdirSync(join(folder, 'folder.exe'))
  for (const name of ['folder.exe', 'missing.exe'])
    expect(await inspectInstaller(join(folder, name))).toBeUndefined()
  expect(await inspect('notes.txt', '')).toBeUndefined()
})

it('DIS-6 describes a damaged installer without failing', async () => {
  const samples = fc.constantFrom<[string, Buffer]>(
    ['a.exe', createExecutable({ isSigned: true })],
    ['a.dmg', createDiskImage({ 65536: 100 })],
    ['a.deb', createDebianPackage('Package: askee\n')],
  )
  const edits = fc.array(fc.tuple(fc.nat(), fc.nat(255)), { maxLength: 60 })
  const property = fc.property(samples, edits, fc.nat(2000), async ([name, sample], changes, length) => {
    const content = Buffer.from(sample)
    for (const [at, byte] of changes) content[at % content.length] = byte
    expect(await inspect(name, content.subarray(0, length))).toMatchObject({ kind: name.slice(2) })
  })
  await fc.assert(property, { seed: 1, numRuns: 200 })
})
