/** Failures of the workspaces' tests that Wine 8 causes. Each pattern matches `FILE: TEST NAME: MESSAGE`. */
export const KNOWN_WINE_FAILURE_PATTERNS: readonly RegExp[] = [
  // `fetch` and Node's WebSocket cannot connect, because they set the socket option TCP_KEEPALIVE, which Wine rejects.
  /^packages\/network\/test\/firewalls.*requests of fetch/,
  /^packages\/network\/test\/privacy.*a peer on the (local network|internet) receives.*Could not connect to ws:/,
  /^packages\/server\/test\/web-server.*(cached file|resumes a download)/,
  /^packages\/updates\/test\/releases.*(tuf-js client|slow retrieval)/,
  /^apps\/agent\/test\/features\/simulation\/routes.*fetch failed/,
  // A socket write of more than 1,024 buffers fails with EMSGSIZE, because Wine passes them all to one `sendmsg`.
  /^packages\/network\/test\/gossip.*burst of 1,000 messages/,
  // Wine has no junctions.
  /ENOTSUP: .*, symlink /,
]
