/** The window may show the agent's page, use the camera there, and write to the clipboard. Everything else is denied. */

/** Electron's names for camera access, used to scan invitations, and for writing to the clipboard. */
const ALLOWED = ['media', 'clipboard-sanitized-write']

/** Whether the window may navigate to `url`. Only the origin of the agent's page is allowed. */
export function mayNavigate(url: string, page: string): boolean {
  const origin = originOf(url)
  return origin !== null && origin === originOf(page)
}

/** Whether the page at `url` is granted a permission. */
export function isPermissionAllowed(permission: string, url: string, page: string): boolean {
  return ALLOWED.includes(permission) && mayNavigate(url, page)
}

/** Returns the URL's origin if it is a local web server, and null otherwise. */
function originOf(url: string): string | null {
  try {
    const { protocol, hostname, origin } = new URL(url)
    return protocol === 'http:' && hostname === '127.0.0.1' ? origin : null
  } catch {
    return null
  }
}
