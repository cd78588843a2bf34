/** Why a peer cannot be reached. The control API reports these values. */
export type DialFailureCause =
  | 'name-not-found'
  | 'no-route'
  | 'refused'
  | 'timeout'
  | 'private-address'
  | 'unsupported-address'
  | 'certificate'
  | 'not-websocket'
  | 'not-askee'
  | 'full'
  | 'busy'
  | 'wrong-peer'
  | 'not-at-relay'
  | 'proxy-setting'
  | 'proxy-unreachable'
  | 'proxy-login'
  | 'proxy-refused'
  | 'proxy-failed'
  | 'other'

/** A failed connection attempt whose cause is known. Its message contains no secret and no text from the remote side. */
export class ConnectError extends Error {
  override readonly name = 'ConnectError'
  readonly kind: DialFailureCause

  constructor(kind: DialFailureCause, message: string) {
    super(message)
    this.kind = kind
  }
}
