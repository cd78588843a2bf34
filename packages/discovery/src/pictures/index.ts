/** Draws and reads QR codes. This is a separate entry point because the agent loads it only on demand. */

export { renderQrPng, renderQrSvg, renderQrText } from './draw.ts'
export { decodePicture, MAX_PICTURE_BYTES, type Pixels, readCopiedFile, readLinkFromFile } from './read.ts'
