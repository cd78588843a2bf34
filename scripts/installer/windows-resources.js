// This file is JavaScript because resedit's types would add the DOM's globals to the whole project.
import { Data, NtExecutable, NtExecutableResource, Resource } from 'resedit'

/** Replaces Electron's icon and name, which the taskbar and the Task Manager show. */
export function rebrandExecutable(bytes, png, version) {
  const program = NtExecutable.from(bytes, { ignoreCert: true })
  const resources = NtExecutableResource.from(program)
  for (const { id, lang } of Resource.IconGroupEntry.fromEntries(resources.entries).slice(0, 1))
    Resource.IconGroupEntry.replaceIconsForResource(resources.entries, id, lang, [iconOf(png)])
  for (const info of Resource.VersionInfo.fromEntries(resources.entries)) {
    const names = {
      ProductName: 'Askee',
      FileDescription: 'Askee',
      CompanyName: 'Askee',
      OriginalFilename: 'Askee.exe',
    }
    for (const language of info.getAllLanguagesForStringValues()) {
      info.setStringValues(language, names)
      info.setFileVersion(version, language.lang)
      info.setProductVersion(version, language.lang)
    }
    info.outputToResourceEntries(resources.entries)
  }
  resources.outputResource(program)
  return Buffer.from(program.generate())
}

/** Wraps a PNG of 256 by 256 pixels in Windows' icon format. */
export function encodeIco(png) {
  const file = new Data.IconFile()
  file.icons.push({ data: iconOf(png) })
  return Buffer.from(file.generate())
}

function iconOf(png) {
  return Data.RawIconItem.from(png, 256, 256, 32)
}
