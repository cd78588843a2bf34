/** What the visitor last chose. Ending a consent erases the website's storage, so only this tab's history entry holds it. */
import { z } from 'zod'

const earlierSchema = z.object({
  manifest: z.string(),
  processors: z.number().int().min(1),
  worksOnBattery: z.boolean(),
})
export type EarlierChoice = z.output<typeof earlierSchema>

export function rememberChoice(choice: EarlierChoice): void {
  history.replaceState(choice, '')
}

export function readEarlierChoice(): EarlierChoice | undefined {
  return earlierSchema.safeParse(history.state).data
}
