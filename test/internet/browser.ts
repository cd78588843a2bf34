import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { shellQuote } from '@askee/core'
import type { Browser } from 'playwright-core'
import { openChromium } from '../e2e/browser/chromium.ts'
import type { SimulatedInternetAgents } from './agents.ts'

/** Starts Chromium on a host whose agent has been started. */
export function openChromiumOn(at: SimulatedInternetAgents, host: string): Promise<Browser> {
  const program = join(at.dataOf(host), 'chromium')
  const inside = at.net.on(host).map(shellQuote).join(' ')
  writeFileSync(program, `#!/bin/sh\nexec ${inside} /usr/bin/chromium "$@"\n`, { mode: 0o755 })
  return openChromium(undefined, program)
}
