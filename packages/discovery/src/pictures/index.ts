/** Draws and reads QR codes. This is a separate entry point because the agent does not need it. */

export * from './deprecated.ts'
export { renderQrPng, renderQrSvg, renderQrText } from './draw.ts'
export { MAX_PICTURE_BYTES, readLinkFromFile } from './read.ts'
