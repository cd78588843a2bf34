import { buildFrameHeader, type FrameName } from '../../src/frames.ts'

export function encodeFrame(name: FrameName, payload: Uint8Array = new Uint8Array(0)): Uint8Array {
  return new Uint8Array(Buffer.concat([buildFrameHeader(name, payload.byteLength), payload]))
}
