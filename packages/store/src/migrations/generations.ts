/**
 * Release 0.4.0 preserves the digests of state files without updating them. If it has run since they were recorded, they would
 * undo its changed settings. The `epoch` of their entry is the number of the write that last confirmed them.
 */
export function dropStaleStateDigests(folders: Map<string, { epoch: string }>, count: number): void {
  if (folders.get('remembered')?.epoch !== String(count)) folders.delete('remembered')
}
