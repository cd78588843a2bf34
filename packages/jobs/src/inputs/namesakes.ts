/** Finds the local files that a task may mean by a bare name, so that no shared file stands in for one of them. */
import { dirname, join, resolve } from 'node:path'
import { getOrInsert, orUndefined } from '@askee/core'
import { listFolder } from './files.ts'
import { tryRealPath } from './links.ts'
import type { MountedFile } from './task-paths.ts'

/** Returns another file than `source` that is named `path`, if there is one. */
export type NamesakeFinder = (file: Pick<MountedFile, 'path' | 'source'>) => string | undefined

/** @param inputs the files and folders of single tasks. The finder searches in and beside them */
export function createNamesakeFinder(inputs: readonly string[], root: string): NamesakeFinder {
  let foldersByName: Map<string, string[]> | undefined
  const index = (): Map<string, string[]> => {
    const found = new Map<string, string[]>()
    const folders = new Set(inputs.flatMap((path) => [resolve(path), dirname(resolve(path))]))
    for (const folder of folders.add(resolve(root)))
      for (const name of orUndefined(() => listFolder(folder)) ?? [])
        getOrInsert(found, name, () => []).push(folder)
    return found
  }
  return ({ path, source }) => {
    foldersByName ??= index()
    const namesakes = foldersByName.get(path)?.map((folder) => join(folder, path))
    return namesakes?.find((one) => one !== source && tryRealPath(one) !== tryRealPath(source))
  }
}
