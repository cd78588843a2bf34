import { AskeeError } from '@askee/core'
import { flattenPixels } from '@askee/core/pixels'
import { PROJECT_LIMITS } from '@askee/projects/content'
import { assertPictureSize } from '../invitation/read-code.ts'

/**
 * Shrinks a picture to the published size, so that a photo of any camera fits the agent's limits.
 * @returns the data URL of a JPEG
 * @throws AskeeError `picture/too-large`, `picture/not-a-picture`
 */
export async function shrinkPicture(file: Blob): Promise<string> {
  await assertPictureSize(file)
  const picture = await createImageBitmap(file).catch((cause: unknown) => {
    throw new AskeeError('picture/not-a-picture', 'the browser cannot read it', {}, { cause })
  })
  const scale = Math.min(
    1,
    PROJECT_LIMITS.pictureWidth / picture.width,
    PROJECT_LIMITS.pictureHeight / picture.height,
  )
  const canvas = document.createElement('canvas')
  canvas.width = Math.max(1, Math.round(picture.width * scale))
  canvas.height = Math.max(1, Math.round(picture.height * scale))
  const context = canvas.getContext('2d') as CanvasRenderingContext2D
  context.imageSmoothingQuality = 'high'
  context.drawImage(picture, 0, 0, canvas.width, canvas.height)
  picture.close()
  // JPEG has no transparency.
  const pixels = context.getImageData(0, 0, canvas.width, canvas.height)
  flattenPixels(pixels.data)
  context.putImageData(pixels, 0, 0)
  return canvas.toDataURL('image/jpeg', 0.95)
}

export function base64Of(dataUrl: string): string {
  return dataUrl.slice(dataUrl.indexOf(',') + 1)
}
