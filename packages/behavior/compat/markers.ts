export {
  /** @deprecated */ decodeMessageSections as readSections,
  /** @deprecated */ encodeMessageSections as writeSections,
} from '../src/markers/sections.ts'
export {
  /** @deprecated */ type MarkerTraits as Manner,
  /** @deprecated */ MESSAGE_SECTION_COUNT as SECTIONS,
  /** @deprecated */ type MessageStyle as Style,
} from '../src/markers/style.ts'
