/** What the build scripts of packages and apps share. */
export { collectLicenseNotices, findOwningPackages, formatNotice, readLicenseTexts } from './licenses.ts'
export { buildIfChanged, listRecursively } from './when-changed.ts'
