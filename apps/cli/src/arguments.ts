/** Rewrites `askee help keys root` as `askee keys root --help`, because commander's `help` reads only one word. */
export function expandHelpCommand(argv: readonly string[]): string[] {
  const [node, script, first, ...path] = argv
  if (first !== 'help' || path.length < 2 || path.some((word) => word.startsWith('-'))) return [...argv]
  return [node ?? '', script ?? '', ...path, '--help']
}

/** Whether `--json` appears before `--`. This works even if the command line cannot be parsed. */
export function isJsonOutputRequested(argv: readonly string[]): boolean {
  const end = argv.indexOf('--')
  return argv.slice(0, end === -1 ? undefined : end).includes('--json')
}
