'use strict'
/**
 * Warms up V8 before a task arrives. V8 initializes WebAssembly on first use, which takes milliseconds that an idle
 * spare runner can afford.
 */

/** Memory of one page, globals `fuel` and `stack`, and `run`, which calls the import `a.b(0, 1)`. */
const MODULE =
  '0061736d0100000001090260027f7f0060000002070101610162000003020101050401010101060b027e0142000b7f0141000b' +
  '071f04066d656d6f72790200046675656c030005737461636b03010372756e00010a0a0108004100410110000b'

function warmUp() {
  let seen = 0
  const b = (pointer, length) => {
    seen = new Uint8Array(exports.memory.buffer, pointer, length).length
  }
  const module = new WebAssembly.Module(Buffer.from(MODULE, 'hex'))
  const { exports } = new WebAssembly.Instance(module, { a: { b } })
  exports.fuel.value = 1n
  exports.stack.value = 1
  exports.run()
  process.resourceUsage()
  performance.now()
  return seen
}

module.exports = { warmUp }
