/** The researcher's data, the ways in which a program reads it, and which of it a task then lacks. */
import { posix } from 'node:path'
import type { Random } from '@askee/core'
import { oneIn, pick, pickSome } from './draw.ts'

/** Where code is defined: in the script, in a module beside it, or in an installed package. */
export type Home = 'script' | 'helpers' | 'labkit'

/** All paths start at the project's folder. */
export interface Folder {
  /** The content of each data file. */
  readonly files: Readonly<Record<string, string>>
  /** The files and folders that the user sends. */
  readonly sent: readonly string[]
}

export const PERMANENT_FILES = ['a.csv', 'params.txt', 'data/a.csv', 'data/deep/c.csv', '../ref/r.csv']
/** Edits create and delete these. */
export const OPTIONAL_FILES = ['b.csv', 'extra.txt', 'data/b.csv', 'data/notes.txt', '../ref/s.csv']
export const FILES = [...PERMANENT_FILES, ...OPTIONAL_FILES]
export const SUBFOLDERS = ['data', 'data/deep', '../ref']

export interface FileAccess {
  /** Python statements that assign the variable `found`. */
  readonly statements: readonly string[]
  readonly given?: string
  /** The paths that a careful user would send. */
  readonly needs: readonly string[]
  /** Returns the paths that the code depends on, and that a task lacks. */
  lacking(folder: Folder): string[]
  /** Returns the sent paths that the code finds in a task, but not natively, because they get their base names. */
  intruding(folder: Folder, isScript: boolean): string[]
}

/** Each reads the file at `path`. Only the first fails if it is missing. */
const READERS = [
  ['with open(path) as file:', '    found = file.read()'],
  ['found = os.path.exists(path)'],
  ['found = Path(path).read_text() if Path(path).is_file() else None'],
  ['found = os.path.getsize(path) if os.access(path, os.R_OK) else None'],
  ['try:', '    found = Path(path).read_text()', 'except OSError:', '    found = None'],
  [
    'found = os.path.exists(path)',
    'if not found and not os.path.isabs(path) and not os.path.dirname(path):',
    '    open(path, "w").close()',
    '    os.remove(path)',
  ],
]

interface Lister {
  /** A Python expression for some entries of the folder at `path`. */
  readonly entries: string
  /** Whether it descends into subfolders. */
  readonly isRecursive?: boolean
  /** The suffix that its pattern demands. A plain listing depends on every entry, whatever the code then selects. */
  readonly suffix?: string
}

const LISTERS: readonly Lister[] = [
  { entries: 'glob.glob(os.path.join(path, "*.csv"))', suffix: '.csv' },
  { entries: 'glob.glob(os.path.join(path, "*.txt"))', suffix: '.txt' },
  { entries: 'Path(path).glob("*.csv")', suffix: '.csv' },
  { entries: 'Path(path).glob("*.txt")', suffix: '.txt' },
  { entries: 'Path(path).rglob("*.csv")', suffix: '.csv', isRecursive: true },
  {
    entries: 'glob.glob(os.path.join(path, "**", "*.csv"), recursive=True)',
    suffix: '.csv',
    isRecursive: true,
  },
  { entries: '(os.listdir(path) if os.path.isdir(path) else [])' },
  { entries: '(Path(path).iterdir() if Path(path).is_dir() else [])' },
  {
    entries: '[name for top, _, names in os.walk(path) for name in names if name.endswith((".csv", ".txt"))]',
    isRecursive: true,
  },
]

export function drawFileAccess(random: Random, home: Home): FileAccess {
  const lister = oneIn(random, 2) ? pick(random, LISTERS) : undefined
  const target = lister ? pick(random, ['.', ...SUBFOLDERS]) : pick(random, [...FILES, 'absent.txt'])
  const base = pick(random, ['relative', 'relative', 'absolute', home === 'labkit' ? 'absolute' : '__file__'])
  const start = {
    relative: '"."',
    absolute: 'given',
    __file__: 'os.path.dirname(os.path.abspath(__file__))',
  }[base]
  const reading = lister
    ? [
        `names = [os.path.basename(entry) for entry in ${lister.entries}]`,
        'found = sorted(name for name in names if name[0] not in "._" and not name.endswith(".py"))',
      ]
    : pick(random, READERS)
  const isRelevant = (file: string) => (lister ? isListed(file, target, lister) : file === target)
  const isFromModule = base === '__file__' && home === 'helpers'
  return {
    statements: [`path = os.path.normpath(os.path.join(${start}, "${target}"))`, ...reading],
    ...(base === 'absolute' && { given: 'Path(__file__).resolve().parent' }),
    needs: target === '.' || (lister && oneIn(random, 3)) ? FILES.filter(isRelevant) : [target],
    intruding({ files, sent }, isScript) {
      const isRenamed = (path: string) =>
        path.startsWith('..') || (isScript && path in files && path.includes('/'))
      const isFound = (path: string) =>
        Object.keys(files).some(
          (file) => isWithin(file, path) && isRelevant(posix.relative(posix.dirname(path), file)),
        )
      return sent.filter((path) => isRenamed(path) && isFound(path))
    },
    lacking({ files, sent }) {
      // A path outside the project gets its base name in a task, and only `ref` then stays where it was.
      const inPlace = sent.filter((path) => !path.startsWith('..') || (path === '../ref' && !isFromModule))
      const hasFile = (file: string) => inPlace.some((path) => isWithin(file, path))
      const existing = Object.keys(files)
      const hasEntry = (path: string) => existing.some((file) => isWithin(file, path) && hasFile(file))
      const relevant = existing.filter(isRelevant)
      if (lister === undefined) return relevant.filter((file) => !hasFile(file))
      const entries = [...relevant.map((file) => entryOf(file, target, lister)), target]
      // An absolute path leads only to what is sent, and not to the folders above that.
      if (base !== 'relative' && !hasFile(target)) return entries
      return entries.filter((path) => path !== '.' && !hasEntry(path))
    },
  }
}

/** Compares the times of two files, which an edit of one can reverse. */
export function drawTimeOrder(random: Random): FileAccess {
  const paths = pickSome(
    random,
    PERMANENT_FILES.filter((path) => isWithin(path, '.')),
    2,
  )
  return {
    statements: [`found = sorted(${JSON.stringify(paths)}, key=os.path.getmtime)`],
    needs: paths,
    intruding: () => [],
    lacking: ({ sent }) => paths.filter((file) => !sent.some((path) => isWithin(file, path))),
  }
}

/** Whether the path is the folder, or lies below it. */
export function isWithin(path: string, folder: string): boolean {
  return folder === '.' ? !path.startsWith('..') : `${path}/`.startsWith(`${folder}/`)
}

/** Whether the file affects the listing of a folder. */
function isListed(file: string, folder: string, { suffix, isRecursive }: Lister): boolean {
  if (!isWithin(file, folder)) return false
  return suffix === undefined || (file.endsWith(suffix) && (isRecursive || posix.dirname(file) === folder))
}

/** Returns what stands for the file in the listing of a folder: the file itself, or the subfolder that has it. */
function entryOf(file: string, folder: string, { isRecursive }: Lister): string {
  const [name = ''] = (folder === '.' ? file : file.slice(folder.length + 1)).split('/')
  return isRecursive ? file : posix.join(folder, name)
}
