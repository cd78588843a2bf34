/**
 * A minimal agent for kill tests: `agent.ts PHASE STREAM WARDEN POLICY`. Prints `ready` when its task reaches PHASE.
 */
import { readFileSync } from 'node:fs'
import { WardenTestDriver } from '../../../escape/warden.ts'
import { enterPhase, type KillPhase } from './phases.ts'

const [phase, stream, program, policy] = process.argv.slice(2) as [KillPhase, string, string, string]
const warden = new WardenTestDriver(policy, [], program)
if (phase === 'start') console.log('ready')
await enterPhase(warden, phase, readFileSync(stream))
console.log('ready')
await warden.ended
