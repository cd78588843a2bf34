import { z } from 'zod'
import { get, post } from '../route.ts'

/** How often the agent checks for new versions. */
export const updateCheckSettingSchema = z.strictObject({ look: z.enum(['daily', 'never']) })

/** The result of the last check for updates. */
export const updateStatusSchema = z.object({
  /** How often the agent checks for updates, or null if this build has no trusted key to verify releases with. */
  look: updateCheckSettingSchema.shape.look.nullable(),
  /** The newest version, if it is newer than the running one. */
  newest: z
    .object({
      version: z.string(),
      notes: z.string(),
      /** Whether the agent can install this version itself. Otherwise `askee update` prints the command to run. */
      installs: z.boolean(),
    })
    .nullable(),
  isInstalling: z.boolean(),
  /** Why the last installation failed. */
  problem: z.string().nullable(),
})
export type UpdateStatusView = z.output<typeof updateStatusSchema>

/** Routes to check for and install new versions. */
export const updateRoutes = {
  updates: get('/v1/updates', {
    summary: 'Whether there is a newer version of Askee',
    response: updateStatusSchema,
  }),
  lookForUpdates: post('/v1/updates', {
    summary: 'Sets whether the agent looks for new versions',
    body: updateCheckSettingSchema,
    response: updateStatusSchema,
    client: (send) => (look: NonNullable<UpdateStatusView['look']>) => send({ body: { look } }),
  }),
  /** The agent restarts in the new version when its running tasks have ended. */
  installUpdate: post('/v1/updates/install', {
    summary: 'Begins to install the newest version',
    response: updateStatusSchema,
  }),
}
