/**
 * Windows limits a path to 259 characters, and Chromium shortens a name unless 16 more are free. This leaves 63 for the folder
 * of downloads.
 */
const MAX_NAME_LENGTH = 180

/**
 * Returns the name under which a Windows installer opens an invitation, or undefined if the invitation does not fit.
 * `installers/windows/invitation.nsh` reads the name. A link with a secret never fits, because browsers and Windows send the
 * names of downloads to their makers' malware checks.
 * @param code the invitation's short link
 */
export function nameWithInvitation(name: string, code: string): string | undefined {
  const [, version, letters] = /^askee:\/\/join\/([12])\/([a-z2-7]+)$/.exec(code.toLowerCase()) ?? []
  const named = `${name.replace(/(?:\.join-.*)?\.exe$/i, '')}.join-${version}-${letters}.exe`
  return letters === undefined || named.length > MAX_NAME_LENGTH ? undefined : named
}
