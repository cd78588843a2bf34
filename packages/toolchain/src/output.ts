/** Receives the toolchain's messages. The compiler itself writes to this process's standard streams. */
export interface ToolchainOutput {
  /** Receives one line of progress or advice. */
  readonly note: (text: string) => void
  readonly stdout: (text: string) => void
  readonly stderr: (text: string) => void
}
