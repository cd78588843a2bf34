import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { utf8 } from '@askee/core'
import { afterAll, describe, expect, it } from 'vitest'
import { OutputFolder } from '../src/commands/jobs/output-folder.ts'

const directory = mkdtempSync(join(tmpdir(), 'askee-output-'))
afterAll(() => rmSync(directory, { recursive: true }))

const ONE = '1'.repeat(64)
const OTHER = '2'.repeat(64)
const usage = { code: 'cli/usage' }

describe('OutputFolder', () => {
  it('CLI-1 resumes after an interrupted command', async () => {
    const path = join(directory, 'new folder', process.platform === 'win32' ? "it's here" : 'it\'s "here"')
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

  it('CLI-1 reports a result file that was modified, without overwriting it', async () => {
    const path = join(directory, 'edited')
    const folder = await OutputFolder.open(path, ONE)
    for (const index of [0, 1]) await folder.write(index, [utf8('answer')])
    writeFileSync(join(path, '1.out'), 'ANSWER')
    for (const index of [0, 1]) await folder.compare(index, [utf8('an'), utf8('swer')], 'out')
    expect(folder.changed).toEqual([join(path, '1.out')])
    expect(readFileSync(join(path, '1.out'), 'utf8')).toBe('ANSWER')
  })

  it('CLI-1 lets two commands write the same results at once', async () => {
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

  it('CLI-1 removes abandoned temporary files', async () => {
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

  it('CLI-1 writes every result even while another command rewrites the folder’s .askee-campaign file', async () => {
    const folder = await OutputFolder.open(join(directory, 'named'), ONE)
    const naming = (async () => {
      for (let i = 0; i < 300; i++) await folder.belongTo(ONE)
    })()
    for (let i = 0; i < 100; i++) await folder.write(i, [utf8('answer')])
    await naming
    const results = Array.from({ length: 100 }, (_, i) => `${i}.out`)
    expect(readdirSync(folder.path).sort()).toEqual(['.askee-campaign', ...results].sort())
  })

  it('CLI-1 stores a failed task’s output as .failed instead of .out', async () => {
    const path = join(directory, 'failed')
    await (await OutputFolder.open(path, ONE)).write(2, [utf8('half')], 'failed')
    expect(readdirSync(path).sort()).toEqual(['.askee-campaign', '2.failed'])
    expect((await OutputFolder.open(path, ONE)).has(2)).toBe(true)
    await expect(OutputFolder.open(path, OTHER)).rejects.toThrow(/already \(2\.failed\)/)
  })

  it('CLI-1 refuses a folder with the results of another campaign', async () => {
    const path = join(directory, 'held')
    const folder = await OutputFolder.open(path, ONE)
    await folder.write(3, [utf8('old')])
    for (const campaign of [undefined, OTHER]) {
      await expect(OutputFolder.open(path, campaign)).rejects.toMatchObject({
        ...usage,
        message: expect.stringMatching(/held holds results of job 111111111111 already \(3\.out\)/),
      })
    }
    const unmarked = join(directory, 'unmarked')
    mkdirSync(unmarked)
    writeFileSync(join(unmarked, '0.out'), 'from before folders were marked')
    await expect(OutputFolder.open(unmarked, ONE)).rejects.toMatchObject(usage)
    expect(readFileSync(join(path, '3.out'), 'utf8')).toBe('old')
  })

  it('CLI-1 stops writing once another campaign has taken the folder', async () => {
    const path = join(directory, 'taken')
    const first = await OutputFolder.open(path, ONE)
    const second = await OutputFolder.open(path)
    await second.belongTo(OTHER)
    await expect(first.write(0, [utf8('late')])).rejects.toMatchObject({
      code: 'cli/output',
      message: expect.stringMatching(/0\.out was not written: another job now uses the folder/),
    })
    expect(readdirSync(path)).toEqual(['.askee-campaign'])
  })

  it('CLI-1 removes an incomplete result and names it in the error', async () => {
    const path = join(directory, 'broken')
    const folder = await OutputFolder.open(path, ONE)
    const broken = async function* () {
      yield utf8('half')
      throw new Error('the agent went away')
    }
    await expect(folder.write(7, broken())).rejects.toThrow(/7\.out was not written: .*went away/)
    expect(readdirSync(path)).toEqual(['.askee-campaign'])
  })

  it('CLI-1 reports an unwritable folder when it is opened', async () => {
    const file = join(directory, 'a file')
    writeFileSync(file, '')
    await expect(OutputFolder.open(file)).rejects.toMatchObject({
      ...usage,
      message: expect.stringMatching(/results cannot be written to .*a file/),
    })
  })
})
