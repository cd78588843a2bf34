import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { listPrograms } from '../../src/profile/linux/programs.ts'
import { findRunningPrograms } from '../../src/profile/load/programs.ts'

const find = (wanted: string[]) => findRunningPrograms(wanted, listPrograms() ?? [])

describe.runIf(process.platform === 'linux')('the search for running programs', () => {
  const folder = mkdtempSync(join(tmpdir(), 'askee-programs-'))
  const games = join(folder, 'games')
  const children: ChildProcess[] = []

  beforeAll(async () => {
    mkdirSync(games)
    for (const name of ['askeegame', 'Größenwahnsinnig', 'Видеоредактор', 'AskeeWine.exe']) {
      copyFileSync('/bin/sh', join(games, name))
      // The shell waits for input until it is killed.
      const child = spawn(join(games, name), { argv0: 'sh' })
      children.push(child)
      await once(child, 'spawn')
    }
    symlinkSync(join(games, 'askeegame'), join(folder, 'launcher'))
  })
  afterAll(() => {
    for (const child of children) child.kill('SIGKILL')
    rmSync(folder, { recursive: true })
  })

  it('GOV-3 finds a program by name, path, link or folder', () => {
    const wanted = ['AskeeGame', join(games, 'askeegame'), join(folder, 'launcher'), games, `${games}/`]
    expect(find(wanted)).toEqual(wanted)
  })

  it('GOV-3 finds long and non-ASCII names regardless of case and Unicode normalization', () => {
    const wanted = ['größenwahnsinnig', 'Größenwahnsinnig'.normalize('NFD'), 'ВИДЕОРЕДАКТОР']
    expect(find(wanted)).toEqual(wanted)
  })

  it('GOV-3 finds a Windows program with or without its suffix and folder', () => {
    const wanted = ['askeewine', 'C:\\Games\\AskeeWine.exe']
    expect(find(wanted)).toEqual(wanted)
  })

  it('GOV-3 does not match a name or folder that only shares a prefix', () => {
    expect(find(['askeegam', 'askeegame2', 'Größe', join(folder, 'game'), '/nowhere/'])).toEqual([])
  })
})
