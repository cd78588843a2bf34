/** Failures of the packages' tests that Wine 8 causes. Each pattern matches `FILE: TEST NAME: MESSAGE`. */
export const WINE_GAPS: readonly RegExp[] = [
  // Node's HTTP clients, `fetch` among them, cannot connect over TCP.
  /^packages\/network\/test\/firewalls.*(WebSockets|requests of fetch|name a web server)/,
  /^packages\/updates\/test\/releases.*(tuf-js client|slow retrieval)/,
  // Creating a symbolic link reports success and does nothing.
  /^packages\/data-directory\/test\/erase-data.*(spelled link|symbolic link)/,
]
