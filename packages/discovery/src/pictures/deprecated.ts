export {
  /** @deprecated */ renderQrPng as codePng,
  /** @deprecated */ renderQrSvg as codeSvg,
  /** @deprecated */ renderQrText as codeText,
} from './draw.ts'
export { /** @deprecated */ readLinkFromFile as readPicture } from './read.ts'
