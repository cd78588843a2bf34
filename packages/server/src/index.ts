/** The public side of a project's server: HTTPS, certificates and reachability checks. */
export { fetchRenewalTime, orderCertificate } from './acme.ts'
export { describeExpiry, readCertificate, reloadCertificate, renewCertificate } from './certificates.ts'
export { copyRelease, digestFile, RELEASE_MANIFEST } from './installers/release.ts'
export { checkReachability, resolveForwardedHosts, type ServerCheck } from './reachability.ts'
export { type SiteFile, WebServer } from './web-server.ts'
