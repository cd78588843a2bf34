import { mkdirSync, mkdtempSync, readFileSync, rmdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { decode, encode, silentLogger, systemRandom } from '@askee/core'
import { createFileCipher } from '@askee/store'
import { expect, it, onTestFinished, vi } from 'vitest'
import { z } from 'zod'
import { agentPaths, openSecrets, openStateFile } from '../src/index.ts'

/** A data directory whose rules are `first`. */
async function createDirectory() {
  const paths = agentPaths(mkdtempSync(join(tmpdir(), 'askee-state-')))
  onTestFinished(() => rmSync(paths.directory, { recursive: true }))
  const open = async () => {
    const secrets = await openSecrets({ provider: 'software' }, paths, systemRandom)
    const context = { paths, secrets, random: systemRandom, logger: silentLogger }
    return { ...secrets.sealing, damage: secrets.damage, file: openStateFile(context, 'rules', z.string()) }
  }
  const opened = await open()
  opened.file.write('first')
  const restart = async () => {
    const { file, damage } = await open()
    return [file.read(), ...damage.list().map(({ outcome }) => outcome)]
  }
  return { ...opened, restart, path: join(paths.remembered, 'rules.sealed') }
}

function fail(): never {
  throw new Error('the write ends here')
}

it('STO-3 restores and reports a file that was rolled back', async () => {
  const { file, path, generations, restart } = await createDirectory()
  const older = readFileSync(path)
  file.write('second')
  generations.persist()
  writeFileSync(path, older)
  expect(await restart()).toEqual(['second', 'restored'])
})

it('STO-3 keeps a setting that was written without updating its digest', async () => {
  const { key, path, generations, restart } = await createDirectory()
  const cipher = createFileCipher(systemRandom, key, 'generations')
  const stored = decode(
    cipher.open('', readFileSync(generations.path)),
    z.looseObject({ count: z.int() }),
    1e6,
  )
  writeFileSync(generations.path, cipher.seal('', encode({ ...stored, count: stored.count + 1 })))
  writeFileSync(path, createFileCipher(systemRandom, key, 'remembered').seal('rules', encode('stricter')))
  expect(await restart()).toEqual(['stricter'])
})

it('STO-3 reports no damage after a crash during a write', async () => {
  const { file, generations, restart } = await createDirectory()
  const { recordStateDigest } = generations
  vi.spyOn(generations, 'recordStateDigest').mockImplementation((name, digest) => {
    recordStateDigest(name, digest)
    fail()
  })
  expect(() => file.write('second')).toThrow()
  expect(await restart()).toEqual(['second'])
})

it('STO-3 keeps a value when two writes fail at different steps', async () => {
  const { file, path, generations, restart } = await createDirectory()
  mkdirSync(`${path}.tmp`)
  expect(() => file.write('second')).toThrow()
  rmdirSync(`${path}.tmp`)
  vi.spyOn(generations, 'recordStateDigest').mockImplementation(fail)
  expect(() => file.write('third')).toThrow()
  expect(await restart()).toEqual(['second'])
})
