import { z } from 'zod'

/** A value that survives restarts. Each write replaces it whole. */
export interface Stored<T> {
  read(): T | undefined
  write(value: T): void
}

/** Pictures with their IDs. */
export const storedPicturesSchema = z.array(
  z.tuple([z.string(), z.custom<Uint8Array>((value) => value instanceof Uint8Array)]),
)

/** Loads the image codecs at their first use, because most agents never need them. */
export async function reencode(file: Uint8Array, maxPixels: number): Promise<Uint8Array> {
  const { convertPicture } = await import('./picture.ts')
  return convertPicture(file, maxPixels)
}
