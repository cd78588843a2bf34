/** The texts that a project publishes, and their limits. This file also runs in browsers. */
import { z } from 'zod'

export const PROJECT_LIMITS = {
  aboutLength: 2000,
  websiteLength: 200,
  newsLength: 500,
  /** The name under which a volunteer is thanked. */
  creditNameLength: 100,
  /** Publishing more removes the oldest. */
  newsItems: 10,
  /** A published picture is a JPEG of at most this size. */
  pictureBytes: 64 * 1024,
  pictureWidth: 800,
  pictureHeight: 600,
  /** The agent converts pictures up to this size. Decoding blocks it, so its clients shrink larger ones first. */
  uploadBytes: 2 * 1024 * 1024,
  uploadPixels: 1600 * 1200,
} as const

/** Removes control characters and bidirectional overrides, and leaves one line break between paragraphs. */
function toPlainText(text: string): string {
  return text
    .replace(/[^\P{Cc}\n]|[\u2028-\u202e\u2066-\u2069]/gu, ' ')
    .split('\n')
    .map((line) => line.replace(/ +/g, ' ').trim())
    .filter((line) => line !== '')
    .join('\n')
}

const MAX_PARAGRAPHS = 12
const plainText = (maxLength: number) =>
  z
    .string()
    .max(maxLength)
    .overwrite(toPlainText)
    .refine((text) => text.split('\n').length <= MAX_PARAGRAPHS, `at most ${MAX_PARAGRAPHS} paragraphs`)

export const aboutSchema = plainText(PROJECT_LIMITS.aboutLength)
export const newsTextSchema = plainText(PROJECT_LIMITS.newsLength).min(1)
/** ASCII only and without user information, so that the address cannot pass for that of another host. */
export const websiteSchema = z
  .string()
  .max(PROJECT_LIMITS.websiteLength)
  .regex(/^https:\/\/[a-z\d][a-z\d.-]*(:\d{1,5})?([/?#][!#-;=?-[\]-~]*)?$/i, 'expected an https address')

/** The text of a public invitation's QR code: a short link, alone or after the address of its page. */
export const invitationCodeSchema = z
  .string()
  .max(600)
  .regex(/^(https:\/\/[!$-~]+#)?askee:\/\/join\/\d\/[a-z2-7]+$/i)

/** The SHA-256 of a picture's bytes. */
export const pictureIdSchema = z.string().regex(/^[0-9a-f]{64}$/)

export const profileSchema = z.object({
  about: aboutSchema,
  website: websiteSchema.nullable(),
  picture: pictureIdSchema.nullable(),
})
export type Profile = z.output<typeof profileSchema>

export const newsItemSchema = z.object({
  id: z.string().regex(/^[0-9a-f]{8}$/),
  published: z.int().min(0).max(8.64e15),
  text: newsTextSchema,
  picture: pictureIdSchema.nullable(),
})
export type NewsItem = z.output<typeof newsItemSchema>

/** The progress of a job. `stopped` means that it was cancelled or has expired. */
export const jobProgressSchema = z.object({
  state: z.enum(['running', 'finished', 'stopped']),
  tasks: z.int().min(0),
  done: z.int().min(0),
})
export type JobProgress = z.output<typeof jobProgressSchema>

/** The JWS type and the maximum length of a signed profile. */
export const PROFILE_DOCUMENT = { type: 'project-profile+jwt', maxBytes: 10 * 1024 } as const

export const toPictureDataUrl = (base64: string): string => `data:image/jpeg;base64,${base64}`
