/** Draws and reads QR codes. This is a separate entry point because the agent does not need it. */
export { codePng, codeSvg, codeText } from './draw.ts'
export { MAX_PICTURE_BYTES, readPicture } from './read.ts'
