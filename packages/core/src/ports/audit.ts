/** A security-relevant event for the audit log. */
export interface AuditEvent {
  /** The event type as `area.verb`, such as `consent.granted` or `key.rotated`. */
  readonly action: `${string}.${string}`
  /**
   * The data subject of `content`: a consent id, a node id or `system`. Each subject has its own encryption key, so
   * erasing that key makes the content unreadable while the log stays verifiable.
   */
  readonly subject: string
  readonly outcome: 'done' | 'refused' | 'failed'
  /** Event details, at most 16 KiB when canonically encoded. Never include keys, tokens or task data. */
  readonly content: Readonly<Record<string, string | number | boolean | null>>
}

export interface AuditReceipt {
  /** The event's index in the audit log, from 0. */
  readonly index: number
  /** The entry's Merkle leaf hash (RFC 6962), in hexadecimal. */
  readonly leaf: string
}

/** Records security-relevant events in the audit log (AUD-1). */
export interface AuditSink {
  /** Resolves once the event is durable on disk. */
  append(event: AuditEvent): Promise<AuditReceipt>
}
