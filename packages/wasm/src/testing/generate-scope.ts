import { NAN_KIND_F32X4 } from '../opcodes/types.ts'
import { type Code, get, type as t, tee } from './builder.ts'
import type { Prng } from './prng.ts'

export interface GeneratedFunction {
  readonly index: number
  readonly params: readonly number[]
  readonly results: readonly number[]
}

/** The parts of a generated module that its functions can refer to. */
export interface ModuleScope {
  readonly random: Prng
  /** Whether the generated code may observe the bits of a NaN (`seen`) or never does (`hidden`). */
  readonly nan: 'hidden' | 'seen'
  readonly forOptimizer: boolean
  readonly functions: readonly GeneratedFunction[]
  readonly globals: readonly { readonly index: number; readonly type: number }[]
  readonly tableSize: number
  readonly typeOf: (params: readonly number[], results: readonly number[]) => number
  readonly dataSegments: number
  readonly imports: ReadonlyMap<string, number>
}

export const VALUE_TYPES: readonly number[] = [t.i32, t.i64, t.f32, t.f64, t.v128]
const LOCALS_OF_EACH = 2

/** The locals and labels of a function that is being generated. */
export class FunctionScope {
  readonly module: ModuleScope
  readonly random: Prng
  readonly params: readonly number[]
  readonly results: readonly number[]
  readonly locals = VALUE_TYPES.flatMap((type) => new Array<number>(LOCALS_OF_EACH + 1).fill(type))
  /** Result types of the enclosing blocks, outermost first. */
  readonly labels: (readonly number[])[]
  loops = 0

  constructor(module: ModuleScope, params: readonly number[], results: readonly number[]) {
    this.module = module
    this.random = module.random
    this.params = params
    this.results = results
    this.labels = [results]
  }

  /** Picks a random local of the type, never the scratch local. */
  local(type: number): number {
    const own = this.params.flatMap((param, index) => (param === type ? [index] : []))
    const first = this.#scratch(type) + 1
    return this.random.pick([...own, ...Array.from({ length: LOCALS_OF_EACH }, (_, index) => first + index)])
  }

  #scratch(type: number): number {
    return this.params.length + VALUE_TYPES.indexOf(type) * (LOCALS_OF_EACH + 1)
  }

  newLocal(type: number): number {
    return this.params.length + this.locals.push(type) - 1
  }

  globalOf(type: number): number | null {
    const found = this.module.globals.filter((global) => global.type === type)
    return found.length === 0 ? null : this.random.pick(found).index
  }

  /** Generates the code of a block that has these results. */
  inside(results: readonly number[], generate: () => Code): Code {
    this.labels.push(results)
    const code = generate()
    this.labels.pop()
    return code
  }

  /** If the module must not observe the bits of NaNs, extends `code` so that a NaN result is replaced by 0. */
  observable(type: number, code: Code): Code {
    if (this.module.nan === 'seen' || (type !== t.f32 && type !== t.f64)) return code
    const local = this.#scratch(type)
    const zero = type === t.f32 ? [0x43, 0, 0, 0, 0] : [0x44, 0, 0, 0, 0, 0, 0, 0, 0]
    return [code, tee(local), zero, get(local), get(local), type === t.f32 ? 0x5b : 0x61, 0x1b]
  }

  observableVector(shape: number, code: Code): Code {
    if (this.module.nan === 'seen') return code
    const local = this.#scratch(t.v128)
    const equal = [0xfd, shape === NAN_KIND_F32X4 ? 0x41 : 0x47]
    return [code, tee(local), get(local), get(local), equal, 0xfd, 0x4e]
  }
}
