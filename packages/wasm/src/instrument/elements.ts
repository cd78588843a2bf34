import { ByteWriter } from '../binary/writer.ts'
import type { Module } from '../module/model.ts'

/** Encodes the element section with each function index mapped through `indexOf`. */
export function encodeElementSection(module: Module, indexOf: (index: number) => number): Uint8Array {
  const content = new ByteWriter().u32(module.elements.length)
  for (const { flags, at, items } of module.elements) {
    content.u32(flags)
    if (at !== null) {
      if ((flags & 2) !== 0) content.u32(0)
      content.range(module.bytes, at.start, at.end)
    }
    const expressions = (flags & 4) !== 0
    if ((flags & 3) !== 0) content.u8(expressions ? 0x70 : 0)
    content.u32(items.length)
    for (const item of items) {
      if (!expressions) content.u32(indexOf(item))
      else if (item < 0) content.u8(0xd0).u8(0x70).u8(0x0b)
      else content.u8(0xd2).u32(indexOf(item)).u8(0x0b)
    }
  }
  return content.view()
}
