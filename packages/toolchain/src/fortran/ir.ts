/** Adapts the LLVM IR that flang 19 generates for 32-bit x86 to WebAssembly, for which flang has no target. */
import { AskeeError } from '@askee/core'
import { COMMON_TAG } from '../fortran.ts'

/** How many active calls can each pass the same internal procedure as an argument. */
const CLOSURES_PER_PROCEDURE = 64

/** A function's definition, from its header to its closing brace. */
const DEFINITION = /^define .*\n[\s\S]*?^\}$/gm

/** The attributes that LLVM infers for `malloc`, but not for its replacement. */
const MALLOC_ATTRIBUTES =
  'nounwind memory(inaccessiblemem: readwrite) allockind("alloc,uninitialized") "alloc-family"="malloc"'

const replace = (pattern: RegExp, replacement: string) => (ir: string) => ir.replace(pattern, replacement)

/** The rewrites in their order, by what they change. runtime/fortran-flang/support.c defines the names `_FortranAskee…`. */
const REWRITES: Readonly<Record<string, (ir: string) => string>> = {
  'the target': (ir) =>
    ir
      .replace(/^target (?:triple|datalayout) = .*\n/gm, '')
      .replace(/^(attributes #\d+ = \{.*?) "target-cpu"="[^"]*"/gm, '$1 nounwind'),
  // flang copies a complex argument itself, and omits this attribute from the call. LLVM would then delete the copy.
  'complex arguments': replace(/\bptr byval\(\{ \w+, \w+ \}\)/g, 'ptr'),
  // The C library calls `main` by this name, without the environment.
  main: replace(/^define i32 @main\((.*), ptr %2\)([\s\S]*?)%2/m, 'define i32 @__main_argc_argv($1)$2null'),
  malloc: replace(/^declare ptr @malloc\(i64\)/m, `declare noalias ptr @malloc(i64) ${MALLOC_ATTRIBUTES}`),
  'library functions': replace(
    /@(malloc(?=\(i64)|__div[sd]c3\b|fe(?:enable|disable|get)except\b|fe[gs]etmode\b)/g,
    '@_FortranAskee_$1',
  ),
  'rounding modes': replace(/@llvm\.set\.rounding\b/g, '@_FortranAskee_set_rounding'),
  // `lround` returns a `long`, which has 32 bits.
  NINT: replace(/@llvm\.lround\.i64\b/g, '@llvm.llround.i64'),
  // WebAssembly has no exception flags. An undefined symbol refuses only the programs that can reach the call.
  'exception flags'(ir) {
    const text = ir.replace(
      /(= call i32 @_FortranAMapException\(.*\n.* = call i32 )@fetestexcept/g,
      '$1@ieee_get_flag',
    )
    return text === ir ? ir : `${text}declare i32 @ieee_get_flag(i32)\n`
  },
  'procedure pointer components': padProcedurePointers,
  'calls with complex results': callComplexInMemory,
  'complex results': returnComplexInMemory,
  'internal procedures as arguments': replaceTrampolines,
  'COMMON blocks': replaceCommonSymbols,
}

/** Constructs that remain only if a rewrite has missed them. */
const LEFTOVER = /^(?:@\S+ = common | {2}call void @llvm\.init\.trampoline).*/m

/**
 * Returns IR for the target wasm32.
 * @throws AskeeError `cli/toolchain` if a rewrite has missed something. All volunteers would agree on the wrong result
 */
export function retargetIr(ir: string): string {
  const text = Object.values(REWRITES).reduce((before, rewrite) => rewrite(before), ir)
  const [leftover] = LEFTOVER.exec(text) ?? []
  if (leftover === undefined) return text
  throw new AskeeError(
    'cli/toolchain',
    `flang generated code that Askee cannot adapt: ${leftover.trim().slice(0, 200)}`,
  )
}

/**
 * Checks that the installed flang writes what the rewrites expect.
 * @param sample the IR of runtime/fortran-flang/rewrites.f90, which needs every rewrite
 * @throws AskeeError `cli/toolchain`
 */
export function assertRewritesMatch(sample: string): void {
  const idle = Object.entries(REWRITES).flatMap(([name, rewrite]) =>
    rewrite(sample) === sample ? [name] : [],
  )
  if (idle.length === 0) return
  const text = `this flang generates unexpected code for ${idle.join(', ')}, so programs would be compiled wrongly. Use flang 19.1`
  throw new AskeeError('cli/toolchain', text)
}

/**
 * flang's type descriptions give each procedure pointer component 8 bytes on any target. Such a component is a `ptr` directly
 * inside a named structure, and becomes a vector of two pointers in the type and in its constants.
 */
function padProcedurePointers(ir: string): string {
  const token =
    /c"[^"]*"|(?<=%[\w."$]+(?: = type)? )(<?\{)|[{([]|[})\]]|\bptr(?: (?:null|undef|poison|@[^\s,]+))?(?=,| \})/g
  return ir.replace(/^.*%\S+(?: = type)? <?\{ .*$/gm, (line) => {
    const isRecord: boolean[] = []
    return line.replace(token, (text, record?: string) => {
      if (/^<?[{([]/.test(text)) isRecord.push(record !== undefined)
      else if (/^[})\]]/.test(text)) isRecord.pop()
      else if (text.startsWith('ptr') && isRecord.at(-1))
        return text === 'ptr' ? '<2 x ptr>' : `<2 x ptr> <${text}, ptr null>`
      return text
    })
  })
}

const COMPLEX_RESULT = 'ptr sret({ float, float })'

function prependParameter(first: string, rest: string): string {
  return (rest.startsWith(')') ? first : `${first}, `) + rest
}

/** x86 returns a single-precision complex number as a 64-bit integer, and WebAssembly's C functions return it in memory. */
function callComplexInMemory(ir: string): string {
  const call =
    /^ {2}(%\d+) = call i64 ([^(\s]+)\((.*)\n((?:.*(?:@llvm\.stacksave| = alloca i64).*\n)*) {2}store i64 \1, ptr (%\d+).*(?=\n.* = load \{ float, float \}.*\n.*@llvm\.stackrestore)/gm
  const called = new Set<string>()
  return ir
    .replace(call, (_, _value, name: string, rest: string, allocation: string, buffer: string) => {
      called.add(name)
      return `${allocation}  call void ${name}(${prependParameter(`${COMPLEX_RESULT} ${buffer}`, rest)}`
    })
    .replace(/^declare i64 ([^(\s]+)\((.*)/gm, (line, name: string, rest: string) =>
      called.has(name) ? `declare void ${name}(${prependParameter(COMPLEX_RESULT, rest)}` : line,
    )
}

/** The counterpart of {@link callComplexInMemory} in the called function. */
function returnComplexInMemory(ir: string): string {
  const exit =
    /^( {2}store \{ float, float \} .*, ptr )(%\d+)(?:,.*)?\n.* = load i64, ptr \2\b.*\n {2}ret i64 .*/gm
  return ir.replace(DEFINITION, (code) => {
    const changed = code.replace(exit, '$1%result\n  ret void')
    if (changed === code) return code
    return changed.replace(
      /i64 (@[^(]+)\((.*)/,
      (_, name, rest) => `void ${name}(${prependParameter(`${COMPLEX_RESULT} %result`, rest)}`,
    )
  })
}

/**
 * An internal procedure that is passed as an argument needs its host's variables. On x86 it gets them from code that is
 * generated at run time. Here each such procedure has a stack of host frames, and one small function for each position. A call
 * that passes the procedure occupies a position until it returns.
 */
function replaceTrampolines(ir: string): string {
  const trampoline =
    /^ {2}call void @llvm\.init\.trampoline\(ptr \S+ ptr @(\S+), ptr (\S+)\)\n {2}(%\d+) = .*/gm
  const procedures = new Set<string>()
  const text = ir.replace(DEFINITION, (code) => {
    const names = new Set(Array.from(code.matchAll(trampoline), ([, name]) => name as string))
    let [entry, exit] = ['', '']
    for (const name of names) {
      procedures.add(name)
      entry += `  %${name}.position = call i32 @_FortranAskee_reserve_closure(ptr @${name}.count, i32 ${CLOSURES_PER_PROCEDURE})
  %${name}.frame = getelementptr ptr, ptr @${name}.frames, i32 %${name}.position
  %${name}.thunk = getelementptr ptr, ptr @${name}.thunks, i32 %${name}.position\n`
      exit += `  store i32 %${name}.position, ptr @${name}.count\n`
    }
    return code
      .replace(trampoline, '  store ptr $2, ptr %$1.frame\n  $3 = load ptr, ptr %$1.thunk')
      .replace('\n', () => `\n${entry}`)
      .replace(/^(?= {2}ret )/gm, () => exit)
  })
  // WebAssembly refuses the attribute `nest`, which only optimization would remove otherwise.
  const plain = text.replace(/\bptr nest\b(?= %\d)/g, 'ptr')
  if (procedures.size === 0) return plain
  const headers = text.matchAll(/^define (?:internal )?(.*) @([^(]+)\((.*)ptr nest %\d+\)/gm)
  const thunks = Array.from(headers, ([, type = '', name = '', parameters = '']) =>
    procedures.has(name) ? defineThunks(type, name, parameters) : '',
  )
  const reserve = 'declare i32 @_FortranAskee_reserve_closure(ptr, i32)\n'
  return [plain, reserve, ...thunks].join('')
}

/** @param parameters those before the host's frame, each followed by a comma */
function defineThunks(type: string, name: string, parameters: string): string {
  const positions = Array.from({ length: CLOSURES_PER_PROCEDURE }, (_, position) => position)
  const table = `[${CLOSURES_PER_PROCEDURE} x ptr]`
  const functions = positions.map(
    (position) => `define internal ${type} @${name}.${position}(${parameters.replace(/, $/, '')}) {
  %frame = load ptr, ptr getelementptr (ptr, ptr @${name}.frames, i32 ${position})
  ${type === 'void' ? '' : '%value = '}call ${type} @${name}(${parameters}ptr %frame)${position > 0 ? ' noinline' : ''}
  ret ${type === 'void' ? type : `${type.replace(/^(?:sign|zero)ext /, '')} %value`}
}\n`,
  )
  return `@${name}.count = internal global i32 0
@${name}.frames = internal global ${table} zeroinitializer
@${name}.thunks = internal constant ${table} [${positions.map((position) => `ptr @${name}.${position}`).join(', ')}]
${functions.join('')}`
}

/** WebAssembly has no common symbols. Weak ones replace them, with the size records from which the link takes the largest. */
function replaceCommonSymbols(ir: string): string {
  const records: string[] = []
  const common = /^@(\w+) = common global \[(\d+) x i8\] zeroinitializer.*/gm
  const text = ir.replace(common, (_, name: string, size: string) => {
    const tag = `[${COMMON_TAG.length + name.length + 1} x i8]`
    records.push(`ptr @${name}.size`)
    return `@${name} = weak global [${size} x i8] zeroinitializer, align 16
@${name}.size = internal constant { i32, ${tag} } { i32 ${size}, ${tag} c"${COMMON_TAG}${name}\\00" }`
  })
  if (records.length === 0) return ir
  return `${text}@llvm.used = appending global [${records.length} x ptr] [${records.join(', ')}], section "llvm.metadata"\n`
}
