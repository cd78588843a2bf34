import { expect, it } from 'vitest'
import { compareSensors } from '../../src/profile/index.ts'

const OWN = { processor: 10, memory: 40, network: 20, battery: 'mains', temperature: 50 } as const

it.each([
  [{ processor: 20, memory: 45, network: 30, temperature: 55 }, []],
  [{ processor: 90 }, [{ text: 'processor 10 % and 90 %', agrees: false }]],
  [{ memory: 60 }, [{ text: 'memory 40 % and 60 %', agrees: false }]],
  [{ network: 160 }, [{ text: 'network 20 Mbit/s and 160 Mbit/s', agrees: false }]],
  [{ battery: 100 }, [{ text: 'battery mains and 100 %', agrees: false }]],
  [{ temperature: null }, [{ text: 'temperature 50 °C and unknown', agrees: null }]],
])('PRO-1 compares the sensors with a reference that differs by %o', (change, expected) => {
  expect(compareSensors(OWN, { ...OWN, ...change }, 'linux').filter(({ agrees }) => !agrees)).toEqual(
    expected,
  )
})

it('DSK-6 does not compare memory on macOS, where the two count different things', () => {
  const compared = compareSensors({ ...OWN, memory: 22 }, { ...OWN, memory: 60 }, 'darwin')
  expect(compared.map(({ agrees }) => agrees)).toEqual([true, true, true, true])
})
