/** The entry point of `tab-pass.js`, a Web Worker that instruments one module. */
import { AskeeError } from '@askee/core'
import { instrument } from '@askee/wasm'

self.onmessage = ({ data: { bytes, options } }): void => {
  try {
    const result = instrument(bytes, options)
    postMessage(result, [result.bytes.buffer])
  } catch (error) {
    if (!(error instanceof AskeeError)) throw error
    const { code, message, details } = error
    postMessage({ code, message, details })
  }
}
