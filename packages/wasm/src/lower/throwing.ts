import { ByteReader } from '../binary/reader.ts'
import { OP } from '../instrument/sequences.ts'
import { createOpcodeFilter, walkInstructions } from '../link/instructions.ts'
import { type Module, signatureKey } from '../module/model.ts'
import { EXTENSION_OP, readLocalGroups, skipExtensionImmediates } from './instructions.ts'

const CALLS = createOpcodeFilter(OP.call, OP.block, OP.loop, OP.if)

/** The calls after which an exception or an exit can be pending. */
export interface ThrowingCalls {
  direct(functionIndex: number): boolean
  indirect(typeIndex: number): boolean
}

/**
 * Finds the functions that may throw or may call an imported function listed in `exits`, either themselves or through their
 * callees. An indirect call is assumed to reach every function in the table that has a matching signature.
 * @param boundaries functions that never count as throwing because of their callees
 * @throws AskeeError `wasm/*`
 */
export function findThrowingCalls(
  module: Module,
  exits: readonly number[],
  boundaries?: ReadonlySet<number | undefined>,
): ThrowingCalls {
  const { functions, types } = module
  // The call graph has a node for each function, followed by one for each distinct signature.
  const signatures = new Map<string, number>()
  const nodeOfType = types.map(signatureKey).map((key) => {
    if (!signatures.has(key)) signatures.set(key, functions.length + signatures.size)
    return signatures.get(key) as number
  })
  const callers = Array.from({ length: functions.length + signatures.size }, (): number[] => [])
  const addCall = (caller: number, callee: number | undefined): void => {
    const known = callers[callee ?? -1]
    if (known !== undefined && known.at(-1) !== caller) known.push(caller)
  }
  for (const { items } of module.elements) {
    for (const item of items) if (item >= 0) addCall(nodeOfType[functions[item] as number] as number, item)
  }
  const open = [...exits]
  module.bodies.forEach(({ start, end }, body) => {
    const own = module.importedFunctions + body
    if (boundaries?.has(own)) return
    const reader = new ByteReader(module.bytes, start, end)
    readLocalGroups(reader)
    walkInstructions(
      reader,
      (opcode) => {
        if (opcode === OP.call) addCall(own, reader.u32())
        else if (opcode === OP.callIndirect) {
          addCall(own, nodeOfType[reader.u32()])
          reader.u32()
        } else {
          const isThrow = opcode === EXTENSION_OP.throw || opcode === EXTENSION_OP.throwRef
          if (isThrow && open.at(-1) !== own) open.push(own)
          return skipExtensionImmediates(reader, opcode)
        }
        return true
      },
      CALLS,
    )
  })
  const throws = new Uint8Array(callers.length)
  for (let next = open.pop(); next !== undefined; next = open.pop()) {
    if (throws[next] === 1) continue
    throws[next] = 1
    for (const caller of callers[next] as number[]) open.push(caller)
  }
  return { direct: (index) => throws[index] === 1, indirect: (type) => throws[nodeOfType[type] ?? -1] === 1 }
}
