import { type Logger, orUndefined } from '@askee/core'

/**
 * Opens a small file whose loss is harmless. A damaged one reads like one that was never written. Each write replaces the file
 * atomically, in the background.
 */
export async function openJsonFile<T>(
  folder: FileSystemDirectoryHandle,
  name: string,
  schema: { parse(value: unknown): T },
  logger: Logger,
): Promise<{ read(): T | undefined; write(value: T): void }> {
  const handle = await folder.getFileHandle(name, { create: true })
  let text = await (await handle.getFile()).text()
  let writing = Promise.resolve()
  const flush = async (): Promise<void> => {
    const stream = await handle.createWritable()
    await stream.write(text)
    await stream.close()
  }
  return {
    read: () => orUndefined(() => schema.parse(JSON.parse(text))),
    write(value) {
      text = JSON.stringify(value)
      writing = writing.then(flush).catch((error: unknown) => logger.warn({ error }, `${name} was not saved`))
    },
  }
}
