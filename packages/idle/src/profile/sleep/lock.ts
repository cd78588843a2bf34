/** A request to the operating system not to sleep when idle. The system also ends the request when this process dies. */
export interface SleepLock {
  /** Takes the lock, or takes it again if it was lost. Returns whether it is held. */
  acquire(): Promise<boolean>
  /** Idempotent. */
  release(): void
}
