import { type Fuel, silentLogger, systemClock, systemTimers } from '@askee/core'
import { chooseExecutor } from '@askee/sandbox'
import { loadModule, WORKLOADS, type Workload } from '@askee/workloads'
import { expect, it } from 'vitest'
import { ReferenceRunner } from '../src/simulate/reference.ts'

it('SIM-1 computing an expected result locally ignores the task’s time limit, which a busy machine may exceed', async () => {
  const executor = chooseExecutor(
    { clock: systemClock, timers: systemTimers, logger: silentLogger },
    { policy: 'portable' },
  )
  await executor.start()
  const { moduleName, resources, plan } = WORKLOADS.get('primes') as Workload
  const [input] = plan('small').next().value as readonly Uint8Array[]
  const limits = { ...resources, fuel: resources.fuel as Fuel, wallTime: 1 }
  const reference = new ReferenceRunner(executor).of(await loadModule(moduleName), limits)
  expect(await reference.run([input as Uint8Array])).toMatchObject([{ trap: null }])
  await executor.stop()
})
