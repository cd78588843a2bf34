export {
  /** @deprecated */ renderQrPng as codePng,
  /** @deprecated */ renderQrSvg as codeSvg,
  /** @deprecated */ renderQrText as codeText,
} from '../src/pictures/draw.ts'
export { /** @deprecated */ readLinkFromFile as readPicture } from '../src/pictures/read.ts'
