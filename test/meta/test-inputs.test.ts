/** `npm test` repeats a workspace's tests only if their inputs in turbo.json have changed, so those must be complete. */
import { existsSync, readFileSync } from 'node:fs'
import { posix } from 'node:path'
import { expect, it } from 'vitest'
import { listProjectFiles } from '../../scripts/test-names.ts'
import { planTurbo, type TurboTask } from '../../scripts/turbo.ts'

/** The start of a string, up to its first placeholder or wildcard. One word counts as a path only after `ROOT`. */
const STRING = /(ROOT, )?['"`]([\w@./-]+)(?=['"`*{$])/g
const COMMENT = /^\s*(?:\/\/|\/?\*).*/gm
const WORKSPACE = /^(?:apps|packages)\/[^/]+\//

const files = listProjectFiles().filter((file) => existsSync(file))
const { tasks, globalCacheInputs } = planTurbo(['test'])

function listInputs(task: TurboTask, visited = new Set<TurboTask>()): string[] {
  if (visited.has(task)) return []
  visited.add(task)
  const dependencies = tasks.filter(({ taskId }) => task.dependencies.includes(taskId))
  return [
    ...Object.keys(task.inputs).map((path) => posix.join(task.directory, path).replaceAll('\\', '/')),
    ...dependencies.flatMap((dependency) => listInputs(dependency, visited)),
  ]
}

/** The files that a path stands for: itself, a folder's content, or else the manifest of the code that builds it. */
const expand = memoize((path) => {
  const found = files.filter((file) => `${file}/`.startsWith(`${path}/`) && !file.endsWith('.test.ts'))
  const manifests = [`${WORKSPACE.exec(path)?.[0]}package.json`, `${path.split('/')[0]}/Cargo.toml`]
  return found.length > 0 ? found : manifests.filter((file) => existsSync(file))
})

/** The files that a module imports, or names by a path relative to itself or to the checkout. */
const listNamedFiles = memoize((file) => {
  const source = /\.[jt]sx?$/.test(file) ? readFileSync(file, 'utf8').replace(COMMENT, '') : ''
  return [...source.matchAll(STRING)].flatMap(([, root, text = '']) => {
    const path = text.replace(/\/$/, '')
    if (text.startsWith('@askee/'))
      return ['apps', 'packages'].flatMap((place) => expand(`${place}/${text.split('/')[1]}/package.json`))
    // A string of dots alone is the base of other paths.
    if (!/\w/.test(text)) return []
    if (/^\.\.?\//.test(text)) return expand(posix.join(posix.dirname(file), path))
    return root !== undefined || path.includes('/') ? expand(path) : []
  })
})

function memoize(list: (key: string) => string[]): (key: string) => string[] {
  const lists = new Map<string, string[]>()
  return (key) => lists.get(key) ?? lists.set(key, list(key)).get(key)!
}

it('OPS-7 every file that the tests of a workspace name is among their inputs', () => {
  const missing = new Set<string>()
  for (const task of tasks.filter((each) => each.task === 'test')) {
    const inputs = new Set([...Object.keys(globalCacheInputs.files), ...listInputs(task)])
    const reached = new Set(files.filter((file) => file.startsWith(`${task.directory.replace('\\', '/')}/`)))
    for (const file of reached) {
      const absent = listNamedFiles(file).find((other) => !inputs.has(other))
      if (absent !== undefined) missing.add(`${task.taskId} lacks ${absent}, which ${file} names`)
      else for (const other of listNamedFiles(file)) reached.add(other)
    }
  }
  expect([...missing]).toEqual([])
})
