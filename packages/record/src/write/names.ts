import { getOrInsert } from '@askee/core'

/**
 * Shortens the names of tasks, which may have folders that no volunteer has seen, to the last segments that tell them apart.
 * @param home the user's folder. A name begins with its path, without the root, if the job's inputs lie far apart
 * @returns the public name for each name
 */
export function shortenNames(names: Iterable<string>, home: string): (name: string) => string {
  const prefix = `${home.replaceAll('\\', '/').replace(/^[^/]*\//, '')}/`
  const toPath = (name: string): string => {
    const path = name.replaceAll('\\', '/')
    // A home such as /root cannot be told from a folder of the job.
    return /.\/./.test(prefix) && path.startsWith(prefix) ? `~/${path.slice(prefix.length)}` : path
  }
  const all = [...names]
  if (!all.some((name) => /[/\\]/.test(name))) return (name) => name
  const shortened = new Map<string, string>()
  let ambiguous = [...new Set(all.map(toPath))]
  for (let depth = 1; ambiguous.length > 0; depth++) {
    const byEnding = new Map<string, string[]>()
    for (const path of ambiguous)
      getOrInsert(byEnding, path.split('/').slice(-depth).join('/'), () => []).push(path)
    ambiguous = []
    for (const [ending, paths] of byEnding)
      for (const path of paths)
        if (paths.length === 1 || path === ending) shortened.set(path, ending)
        else ambiguous.push(path)
  }
  return (name) => shortened.get(toPath(name)) as string
}
