/** A browser's databases never wait for the disk at a commit. */
export function commitInBackground<T>(_database: unknown, write: () => T): T {
  return write()
}

export async function whenSynced(_database: unknown): Promise<void> {}

export async function closeWhenSynced(database: { close(): unknown }): Promise<void> {
  database.close()
}

export function syncCommits(_database: unknown): void {}
