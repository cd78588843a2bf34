/**
 * What works in the researcher's Python but not in a task, with advice. The Python package applies this table to scripts, and to
 * functions, for which it reads it from `askee runtime --json`. Each pattern must be valid in both languages.
 */
import { UNSUPPORTED, type Unsupported } from './unsupported.ts'

const GUIDE = 'askee help researchers/machine-learning'
const NETWORKS = `Compute the network with NumPy (${GUIDE})`
const BOOSTING = "Use scikit-learn's HistGradientBoostingClassifier or HistGradientBoostingRegressor"
const TABLES =
  'The runtime cannot read or write Parquet, Feather or ORC. Use CSV, and convert on your computer: pd.read_parquet("a.parquet").to_csv("a.csv", index=False)'
const IMAGES =
  'The runtime cannot read or write JPEG, WebP, AVIF or compressed TIFF. Use PNG, and convert on your computer: Image.open("a.jpg").save("a.png")'

/** A script with this comment gets no warnings about pitfalls. */
export const NO_ADVICE = '# askee: no-advice'

const { raw } = String

export interface PythonLimits {
  /** The interpreter's major and minor version; null if it is not known. */
  readonly pythonVersion: string | null
  /** Code that causes a warning if it matches all `patterns`. The warning quotes the line that the first one matches. */
  readonly pitfalls: readonly { readonly patterns: readonly string[]; readonly advice: string }[]
  /** Well-known packages that have compiled code, each with an alternative. */
  readonly compiled: Readonly<Record<string, string>>
  /** Advice for packages of which only some modules or versions need compiled code. */
  readonly alternatives: Readonly<Record<string, string>>
  /** The package that each of these methods of pandas imports. Other classes may use the same names, so they cause only a warning. */
  readonly methods: Readonly<Record<string, string>>
  readonly unsupported: readonly Unsupported[]
  /** Formats that the module `reader` cannot read: patterns for their file names, and for the errors that they cause. */
  readonly formats: readonly {
    readonly reader: string
    readonly name: string
    readonly error: string
    readonly advice: string
  }[]
}

const forEach = (names: string, value: string): Record<string, string> =>
  Object.fromEntries(names.split(' ').map((name) => [name, value]))

const LIMITS: PythonLimits = {
  pythonVersion: '3.15',
  pitfalls: [
    {
      patterns: [raw`\b(?:(?:(?:cloud)?pickle|joblib|dill)\.dumps?|to_pickle)\(`],
      advice: `Never load a volunteer's pickle on your computer: it can run any code. To use fitted models safely, see ${GUIDE}`,
    },
  ],
  compiled: {
    ...forEach('torch torchvision tensorflow keras jax onnxruntime sentence_transformers', NETWORKS),
    ...forEach('transformers tokenizers safetensors', `Use it on your computer. ${NETWORKS}`),
    ...forEach('xgboost lightgbm catboost', BOOSTING),
    ...forEach('pyarrow fastparquet', TABLES),
    ...forEach('polars duckdb', 'Use pandas or sqlite3'),
    ...forEach('cv2 skimage', 'Use Pillow or scipy.ndimage'),
    ...forEach('h5py netCDF4', 'Read the arrays on your computer, and save them with np.save'),
    numba:
      'With the environment variable NUMBA_DISABLE_JIT=1, its decorators do nothing, here and in tasks, so the code runs as plain Python. For a fast loop, use NumPy or C: askee new c my-task',
    pulp: 'Its solvers are compiled programs. Use scipy.optimize.linprog or scipy.optimize.milp',
    psutil: 'A task cannot inspect the computer that it runs on',
    rdkit: 'Compute descriptors or fingerprints on your computer, and send them as arrays',
    shapely: 'Use matplotlib.path, scipy.spatial or sympy.geometry',
    pydantic_core: 'Use dataclasses or attrs',
  },
  alternatives: {
    Bio: 'Only the pure modules of biopython work, such as Bio.Seq. Read files on your computer, and send the sequences as text',
    astropy: 'Convert units, times and coordinates on your computer, and send the numbers as arrays',
    deap: 'Version 1.4.3 needs no compiled code: pip install deap==1.4.3',
  },
  methods: forEach('read_parquet to_parquet read_feather to_feather read_orc to_orc', 'pyarrow'),
  unsupported: UNSUPPORTED,
  formats: [
    {
      reader: 'PIL',
      name: raw`\.(?:jpe?g|jp2|webp|avif)$`,
      error: raw`UnidentifiedImageError|(?:de|en)coder \w+ not available|KeyError: '(?:WEBP|AVIF)'`,
      advice: IMAGES,
    },
    {
      reader: 'pandas',
      name: raw`\.(?:parquet|feather|orc)$`,
      error: raw`ImportError: [^\n]{0,200}pyarrow`,
      advice: TABLES,
    },
  ],
}

/** @param isDefault whether the runtime is the default one. Which formats another can read is unknown */
export function pythonLimits(isDefault: boolean): PythonLimits {
  return isDefault ? LIMITS : { ...LIMITS, pythonVersion: null, formats: [] }
}

/** Returns advice if the end of a failed task's standard error shows that it met a format which the runtime cannot read. */
export function adviseOnFormats(stderr: Uint8Array): string | undefined {
  const end = Buffer.from(stderr.subarray(-4096)).toString()
  return LIMITS.formats.find(({ error }) => end.match(error))?.advice
}
