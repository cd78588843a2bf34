import { lstatSync } from 'node:fs'

/**
 * Returns the options that version 0.1.0 of the Python client cannot pass, if that client is the caller. It runs
 * `askee … --files .` in a temporary folder of links, to its own code and to the files that its user named.
 */
export function legacyPythonOptions(files: readonly string[] = []): { followLinks?: true; compare?: false } {
  try {
    const isStaged = files.join() === '.' && lstatSync('.askee/askee/_guest.py').isSymbolicLink()
    return isStaged && /[/\\]askee-\w+[/\\]task$/.test(process.cwd())
      ? { followLinks: true, compare: false }
      : {}
  } catch {
    return {}
  }
}
