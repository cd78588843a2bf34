/**
 * Which of the default runtime's large packages a job needs: docs/internals/execution.md, "Omitted packages".
 * The Python package gets this table with the runtime's description.
 */
import { OMITTED_PACKAGE_EXIT_CODE } from './archive.ts'

const PLOTTING = 'mpl_toolkits pylab seaborn plot plotting hist boxplot from_estimator from_predictions'
const EXCEL = 'read_excel to_excel ExcelFile ExcelWriter'

/**
 * Groups of packages that are sent together. `importers` import one of them directly, also inside a function or by a string.
 * A submodule that its own package never imports, such as SciPy's `_precompute`, is listed in place of that package.
 * `hints` are the names that usually lead to the import.
 */
const GROUPS: Readonly<Record<string, { readonly importers: string; readonly hints?: string }>> = {
  'sympy mpmath': { importers: 'formulaic networkx isympy symfont _precompute _mptestutils' },
  'matplotlib fontTools': {
    importers:
      'contourpy mpl_toolkits mpmath networkx pandas pylab pypdf scipy seaborn sklearn statsmodels sympy gui tqdm_gui',
    hints: PLOTTING,
  },
  seaborn: { importers: '' },
  PIL: {
    importers: 'fontTools matplotlib networkx openpyxl pypdf reportlab seaborn sklearn sympy',
    hints: `${PLOTTING} ${EXCEL} matplotlib reportlab pypdf openpyxl load_sample_image load_sample_images`,
  },
  'reportlab pypdf': { importers: 'reportLabPen' },
  'openpyxl xlsxwriter xlrd': { importers: 'pandas', hints: EXCEL },
  networkx: { importers: '' },
  'statsmodels patsy formulaic': { importers: 'seaborn', hints: 'seaborn' },
  sklearn: { importers: 'statsmodels' },
  'scipy pandas narwhals': {
    importers: 'formulaic networkx openpyxl patsy seaborn sklearn statsmodels sympy varLib tqdm_pandas',
    hints: 'sklearn statsmodels patsy formulaic seaborn networkx sympy',
  },
}

/** The packages whose compiled code the runtime's small form lacks. */
export const LARGE_COMPILED_PACKAGES: readonly string[] = [
  'matplotlib',
  'pandas',
  'PIL',
  'scipy',
  'sklearn',
  'statsmodels',
]

const IMPORTS_BY_NAME = 'import_module __import__ exec'
const MAY_RUN_OTHER_CODE = [
  `${IMPORTS_BY_NAME} eval importlib pkgutil runpy zipimport __builtins__ __loader__ meta_path FunctionType`,
  'pydoc doctest unittest pdb bdb timeit cProfile profiling runctx interact InteractiveConsole InteractiveInterpreter',
  'pickle _pickle cloudpickle joblib marshal shelve allow_pickle read_pickle load_pickle',
  'Loader CLoader UnsafeLoader CUnsafeLoader unsafe_load unsafe_load_all dictConfig fileConfig show_versions',
  'sys.path addsitedir extractall unpack_archive',
].join(' ')
const CODE_FILE = /\.(?:py[cwz]?|whl|egg|pkl|pickle|joblib)$/i
/** `sys.path` under another name, or `allow_pickle` as a positional argument. */
const HIDDEN_IMPORT = /\bfrom sys import [\w\s,(]{0,200}(?:\bpath\b|\*)|\bsys as\b|\bload\(.{0,200},\s*True\b/

/** For each package that can be omitted, the words in a job's code that prevent it. */
type WordsByPackage = Readonly<Record<string, readonly string[]>>

interface OmittablePackages {
  /** For jobs that get no second attempt. */
  readonly possible: WordsByPackage
  /** For other jobs. A gap here costs a second attempt, never a result. */
  readonly likely: WordsByPackage
  /** A case-insensitive pattern for the names of files that may import anything. A Python package of 0.7.0 reads it. */
  readonly codeFile: string
  readonly exitCode: number
  /** A Python package of 0.7.0 reads it. */
  readonly appliesLocally: true
}

const split = (words = ''): string[] => words.split(' ').filter(Boolean)
const GROUP_OF = new Map(Object.keys(GROUPS).flatMap((group) => split(group).map((name) => [name, group])))

function listTransitiveImporters(name: string): string[] {
  const found = new Set([name])
  for (const one of found) {
    const group = GROUP_OF.get(one) ?? ''
    for (const importer of [...split(group), ...split(GROUPS[group]?.importers)]) found.add(importer)
  }
  return [...found]
}

export function describeOmittablePackages(): OmittablePackages {
  const tabulate = (wordsOf: (name: string, group: string) => string[]): WordsByPackage =>
    Object.fromEntries([...GROUP_OF].map(([name, group]) => [name, wordsOf(name, group)]))
  return {
    possible: tabulate((name) => [...listTransitiveImporters(name), ...split(MAY_RUN_OTHER_CODE)]),
    likely: tabulate((_, group) => [group, GROUPS[group]?.hints, IMPORTS_BY_NAME].flatMap(split)),
    codeFile: CODE_FILE.source,
    exitCode: OMITTED_PACKAGE_EXIT_CODE,
    appliesLocally: true,
  }
}

/** Whether a job without these packages gets the runtime's small form. */
export function usesSmallRuntime(omitted: readonly string[]): boolean {
  return LARGE_COMPILED_PACKAGES.every((name) => omitted.includes(name))
}

/**
 * Returns the packages that a script or function cannot import.
 * @param sources the text of the script and its modules. Strings and comments count too, because a library may import by name
 * @param files the paths of all other files that its tasks have
 */
export function listUnreachablePackages(sources: readonly string[], files: Iterable<string>): string[] {
  // Code that names a Python file may write and then import it.
  if (sources.some((text) => /\.pyc?["']/.test(text))) return []
  if (sources.some((text) => HIDDEN_IMPORT.test(text))) return []
  for (const path of files) if (CODE_FILE.test(path)) return []
  const used = new Set(sources.flatMap((text) => text.match(/sys\.path|\w+/g) ?? []))
  return Object.entries(describeOmittablePackages().possible)
    .filter(([, words]) => !words.some((word) => used.has(word)))
    .map(([name]) => name)
}
