// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link renderQrPng}. */
export { renderQrPng as codePng } from './draw.ts'
/** @deprecated Use {@link renderQrSvg}. */
export { renderQrSvg as codeSvg } from './draw.ts'
/** @deprecated Use {@link renderQrText}. */
export { renderQrText as codeText } from './draw.ts'
/** @deprecated Use {@link readLinkFromFile}. */
export { readLinkFromFile as readPicture } from './read.ts'
