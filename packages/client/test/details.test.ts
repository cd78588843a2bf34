import { expect, it } from 'vitest'
import { omitDetails } from '../src/details.ts'

it.each([
  ['node      12D3KooWabc\nowner     12D3KooWdef', 'computer  12D3KooWabc\nowner     12D3KooWdef'],
  ['node 12D3KooWabc\n/ip4/127.0.0.1/tcp/4001', 'computer 12D3KooWabc\n/ip4/127.0.0.1/tcp/4001'],
])('CLI-3 labels an ID as a computer for people: %j', (full, short) => {
  expect(omitDetails(full)).toBe(short)
})
