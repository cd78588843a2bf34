/** Gives blocks such as `malloc(n * sizeof(double *))` for an array of doubles the size that they have on a 64-bit system. */
import type { Finding } from './diagnostics.ts'
import type { TextModule } from './module.ts'

/** The last argument of each is a size or a count. */
const ALLOCATION =
  /^( {2}%\S+ = (?:call|invoke) [^@]*@(?:malloc|calloc|realloc)\((?:.*, )?i32 (?:noundef )?)([^ )]+)\)/

export function enlargeAllocations(module: TextModule, findings: readonly Finding[]): void {
  for (const [index, line] of module.lines.entries()) {
    const [call = '', start, size] = ALLOCATION.exec(line) ?? []
    const at = start === undefined ? undefined : module.locate(index)
    if (at === undefined || !findings.some(({ place }) => place === `${at.file}:${at.line}`)) continue
    const doubled = `%${module.createName()}`
    module.declare('@llvm.uadd.sat.i32', 'declare i32 @llvm.uadd.sat.i32(i32, i32)')
    module.lines[index] =
      `  ${doubled} = call i32 @llvm.uadd.sat.i32(i32 ${size}, i32 ${size})\n${start}${doubled})${line.slice(call.length)}`
  }
}
