import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { utf8 } from '@askee/core'
import { afterAll, describe, expect, it } from 'vitest'
import { OutputFolder } from '../src/commands/output-folder.ts'

const directory = mkdtempSync(join(tmpdir(), 'askee-output-'))
afterAll(() => rmSync(directory, { recursive: true }))

const ONE = '1'.repeat(64)
const OTHER = '2'.repeat(64)
const usage = { code: 'cli/usage' }

describe('the folder that results go to', () => {
  it('CLI-1 takes the results of one campaign, and goes on where a command was ended', async () => {
    const path = join(directory, 'new folder', 'it\'s "here"')
    const first = await OutputFolder.open(path)
    await first.belongTo(ONE)
    await first.write(0, [utf8('an'), utf8('swer')])
    // Ended in the middle of a file.
    writeFileSync(join(path, '.1.out.part'), 'ha')
    const second = await OutputFolder.open(path, ONE)
    expect([second.has(0), second.has(1)]).toEqual([true, false])
    expect(readFileSync(join(path, '0.out'), 'utf8')).toBe('answer')
    await second.write(1, [utf8('whole')])
    expect(readdirSync(path).sort()).toEqual(['.askee-campaign', '0.out', '1.out'])
  })

  it('CLI-1 takes the same results from two commands at once, each whole', async () => {
    const path = join(directory, 'shared')
    const first = await OutputFolder.open(path, ONE)
    const goOn = Promise.withResolvers<void>()
    const slowly = async function* () {
      yield utf8('an')
      await goOn.promise
      yield utf8('swer')
    }
    const writing = [first.write(0, slowly()), first.write(1, slowly())]
    await expect.poll(() => readdirSync(path)).toHaveLength(3)
    const second = await OutputFolder.open(path, ONE)
    await second.write(0, [utf8('answer')])
    goOn.resolve()
    await Promise.all(writing)
    await second.write(1, [utf8('answer')])
    expect(readdirSync(path).sort()).toEqual(['.askee-campaign', '0.out', '1.out'])
    for (const name of ['0.out', '1.out']) expect(readFileSync(join(path, name), 'utf8')).toBe('answer')
  })

  it('CLI-1 removes what an ended command left, before it fills the disk for those that come after', async () => {
    const path = join(directory, 'ended')
    await OutputFolder.open(path, ONE)
    const [left, written] = ['.0.out.a.part', '.0.out.b.part'].map((name) => join(path, name)) as [
      string,
      string,
    ]
    for (const part of [left, written]) writeFileSync(part, 'ans')
    const before = new Date(Date.now() - 3_600_000)
    utimesSync(left, before, before)
    await OutputFolder.open(path, ONE)
    expect(readdirSync(path).sort()).toEqual(['.0.out.b.part', '.askee-campaign'])
  })

  it('CLI-1 knows whose a folder is while another command says it again', async () => {
    const folder = await OutputFolder.open(join(directory, 'named'), ONE)
    const naming = (async () => {
      for (let i = 0; i < 300; i++) await folder.belongTo(ONE)
    })()
    for (let i = 0; i < 100; i++) await folder.write(i, [utf8('answer')])
    await naming
  })

  it('CLI-1 never mixes results: other ones are named, and left alone', async () => {
    const path = join(directory, 'held')
    const folder = await OutputFolder.open(path, ONE)
    await folder.write(3, [utf8('old')])
    for (const campaign of [undefined, OTHER]) {
      await expect(OutputFolder.open(path, campaign)).rejects.toMatchObject({
        ...usage,
        message: expect.stringMatching(/held holds results of campaign 111111111111 already \(3\.out\)/),
      })
    }
    const unmarked = join(directory, 'unmarked')
    mkdirSync(unmarked)
    writeFileSync(join(unmarked, '0.out'), 'from before folders were marked')
    await expect(OutputFolder.open(unmarked, ONE)).rejects.toMatchObject(usage)
    expect(readFileSync(join(path, '3.out'), 'utf8')).toBe('old')
  })

  it('CLI-1 gives nothing to a folder that another command has taken meanwhile', async () => {
    const path = join(directory, 'taken')
    const first = await OutputFolder.open(path, ONE)
    const second = await OutputFolder.open(path)
    await second.belongTo(OTHER)
    await expect(first.write(0, [utf8('late')])).rejects.toMatchObject({
      code: 'cli/output',
      message: expect.stringMatching(/0\.out was not written: another campaign now uses the folder/),
    })
    expect(readdirSync(path)).toEqual(['.askee-campaign'])
  })

  it('CLI-1 leaves no part of a result that broke off, and names the file', async () => {
    const path = join(directory, 'broken')
    const folder = await OutputFolder.open(path, ONE)
    const broken = async function* () {
      yield utf8('half')
      throw new Error('the agent went away')
    }
    await expect(folder.write(7, broken())).rejects.toThrow(/7\.out was not written: .*went away/)
    expect(readdirSync(path)).toEqual(['.askee-campaign'])
  })

  it('CLI-1 says before anything is sent that a folder cannot be written', async () => {
    const file = join(directory, 'a file')
    writeFileSync(file, '')
    await expect(OutputFolder.open(file)).rejects.toMatchObject({
      ...usage,
      message: expect.stringMatching(/results cannot be written to .*a file/),
    })
  })
})
