/** Whether `--json` appears before `--`. This works even if the command line cannot be parsed. */
export function isJsonOutputRequested(argv: readonly string[]): boolean {
  const end = argv.indexOf('--')
  return argv.slice(0, end === -1 ? undefined : end).includes('--json')
}
