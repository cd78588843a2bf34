import { z } from 'zod'
import { get, post } from '../route.ts'

/** When the agent looks for new versions. */
export const updateLookSchema = z.strictObject({ look: z.enum(['daily', 'never']) })

/** New versions of Askee, as the agent knows them. */
export const updateViewSchema = z.object({
  /** Null where this Askee was built without the root that releases are signed under. */
  look: updateLookSchema.shape.look.nullable(),
  /** The newest version, where it is newer than this one. */
  newest: z
    .object({
      version: z.string(),
      /** What it brings, in the words of its maintainers. */
      notes: z.string(),
      /** Whether the agent can install it by itself; else `askee update` says what to type. */
      installs: z.boolean(),
    })
    .nullable(),
  isInstalling: z.boolean(),
  /** Why the last installation failed. */
  problem: z.string().nullable(),
})
export type UpdateView = z.output<typeof updateViewSchema>

/** New versions of Askee. */
export const updateRoutes = {
  updates: get('/v1/updates', {
    summary: 'Whether there is a newer version of Askee',
    response: updateViewSchema,
  }),
  lookForUpdates: post('/v1/updates', {
    summary: 'Sets whether the agent looks for new versions',
    body: updateLookSchema,
    response: updateViewSchema,
    client: (send) => (look: NonNullable<UpdateView['look']>) => send({ body: { look } }),
  }),
  /** The agent restarts in the new version when its running tasks have ended. */
  installUpdate: post('/v1/updates/install', {
    summary: 'Begins to install the newest version',
    response: updateViewSchema,
  }),
}
