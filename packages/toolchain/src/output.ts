/** Receives all output of the toolchain. Nothing writes to this process's streams, because it may serve other processes. */
export interface ToolchainOutput {
  /** Receives one line of progress or advice. */
  readonly note: (text: string) => void
  readonly stdout: (text: string | Uint8Array) => void
  readonly stderr: (text: string | Uint8Array) => void
  /** Receives the progress of first-use builds, which a person must see even if a configure script hides the rest. Default: `note`. */
  readonly progress?: (text: string) => void
  /** The source that `-` names. Default: this process's standard input. */
  readonly stdin?: Uint8Array
}

export function reportProgress({ progress, note }: ToolchainOutput, text: string): void {
  const write = progress ?? note
  write(text)
}
