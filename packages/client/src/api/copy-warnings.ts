import { z } from 'zod'

/** The parts of a typed or pasted text that were not used, such as a damaged address. Absent if there are none. */
export const copyWarningsSchema = z.array(z.object({ code: z.string(), text: z.string() })).optional()
