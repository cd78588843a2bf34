import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { removeOldVersions, replaceFolder } from '../../../packages/updates/src/install/replace-folder.ts'

const folder = mkdtempSync(join(tmpdir(), 'askee-restart-'))
afterAll(() => rmSync(folder, { recursive: true }))

it('UPD-1 repeated restarts without execve share one supervisor process, which exits with the last child’s code', () => {
  const script = join(folder, 'restarts.mjs')
  const log = JSON.stringify(join(folder, 'parents'))
  writeFileSync(
    script,
    `import { appendFileSync, readFileSync } from 'node:fs'
    import { runUnderSupervisor } from ${JSON.stringify(new URL('../src/update/supervise.ts', import.meta.url))}
    appendFileSync(${log}, process.ppid + ' ')
    const parents = readFileSync(${log}, 'utf8').trim().split(' ')
    if (parents.length < 4) runUnderSupervisor([process.argv[1]])
    console.log(parents.join(' '))
    process.exit(7)`,
  )
  const { pid, status, stdout } = spawnSync(process.execPath, [script], { encoding: 'utf8' })
  expect([status, stdout.trim()]).toEqual([7, `${process.pid} ${pid} ${pid} ${pid}`])
})

it('UPD-1 keeps the installed version if the new one cannot be moved into place', () => {
  const modules = join(folder, 'modules')
  const replace = () => replaceFolder(join(modules, 'askee'), join(modules, 'next'), join(modules, '.before'))
  mkdirSync(join(modules, 'askee/old'), { recursive: true })
  expect(replace).toThrow(/ENOENT/)
  expect(readdirSync(join(modules, 'askee'))).toEqual(['old'])
  mkdirSync(join(modules, 'next/new'), { recursive: true })
  expect(readdirSync(replace())).toEqual(['old'])
  removeOldVersions(join(modules, '.before'))
  expect(readdirSync(modules, { recursive: true })).toEqual(['askee', join('askee', 'new')])
})
