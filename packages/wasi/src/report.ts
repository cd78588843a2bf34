/**
 * A task's report of what it took from its surroundings. Each finding is the name of an empty file in the output, so the encoding
 * of outputs is the one that all releases read, and a record stores the findings in its frame.
 */

/** The limit for each list of paths in a report. */
const MAX_REPORTED_PATHS = 10_000
/** Matches the name of a finding. A path is in hexadecimal. */
const FINDING =
  /^\.askee-report\/(?:(date|clock|stdin)|(missed|made|listed|moved|left|variables|getenv)-((?:[0-9a-f]{2}){1,500}))$/
/** The variables that compiled programs' libraries read. A task has its own locale, time zone, folders and terminal. */
export const LIBRARY_VARIABLE = new RegExp(
  `^(?:${[
    '(?:ASKEE|FORT|LC|RUST)_.*|NO_STOP_MESSAGE|DEFAULT_UTF8|GODEBUG|GOROOT|GOTRACEBACK',
    'LANG|LANGUAGE|NLSPATH|MSGVERB|TZ|ZONEINFO|PWD|TMPDIR|TMP|TEMP|TEMPDIR',
    'TERM|COLORTERM|COLUMNS|LINES|NO_COLOR|CLICOLOR|CLICOLOR_FORCE|CI',
  ].join('|')})$`,
)

/** It comes from volunteers. Relative paths start at the task's folder. */
export interface TaskReport {
  /** `possibly` if compiled code in Python has read a clock that may have been a timer. */
  readonly readDate?: 'yes' | 'possibly' | undefined
  /** Set if it has read a standard input that was empty. */
  readonly readEmptyInput?: true | undefined
  /** The paths that the task looked for in vain. */
  readonly missed?: string[] | undefined
  /** The folders that it listed. */
  readonly listed?: string[] | undefined
  /** The base names by which it accessed files that were sent from other folders. */
  readonly moved?: string[] | undefined
  /** Files that it left in /tmp, which are not returned. */
  readonly left?: string[] | undefined
  /** The environment variables that a compiled program or a script's own code looked for in vain. */
  readonly variables?: string[] | undefined
}

/** Separates the findings in an output from the files that the program created. Without findings, there is no report. */
export function extractReport<File extends { readonly path: string }>(
  all: readonly File[],
  sizeOf: (file: File) => number,
): { files: File[]; report?: TaskReport } {
  const files: File[] = []
  const report: { -readonly [Field in keyof TaskReport]: TaskReport[Field] } = {}
  const found = {
    missed: new Set<string>(),
    listed: new Set<string>(),
    moved: new Set<string>(),
    left: new Set<string>(),
    variables: new Set<string>(),
  }
  for (const file of all) {
    const [finding, clock, kind, hex = ''] = (sizeOf(file) === 0 && FINDING.exec(file.path)) || []
    if (finding === undefined) files.push(file)
    else if (clock === 'stdin') report.readEmptyInput = true
    else if (clock !== undefined) report.readDate = clock === 'date' ? 'yes' : (report.readDate ?? 'possibly')
    // A compiled program may test for a folder before it creates it.
    else if (kind === 'made') found.missed.delete(hex)
    else if (kind !== 'getenv') found[kind as keyof typeof found].add(hex)
    else if (!LIBRARY_VARIABLE.test(Buffer.from(hex, 'hex').toString())) found.variables.add(hex)
  }
  for (const [field, paths] of Object.entries(found)) {
    if (paths.size === 0) continue
    const first = paths.values().take(MAX_REPORTED_PATHS)
    report[field as keyof typeof found] = Array.from(first, (hex) => Buffer.from(hex, 'hex').toString())
  }
  return files.length === all.length ? { files } : { files, report }
}
