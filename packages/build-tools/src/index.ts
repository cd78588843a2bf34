/** What the build scripts of packages and apps share. */
export { collectLicenseNotices, findOwningPackages, formatNotice, readLicenseTexts } from './licenses.ts'
export { trimZod } from './trim-zod.ts'
export { buildIfChanged, listRecursively } from './when-changed.ts'
