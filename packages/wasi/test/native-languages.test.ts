import { it } from 'vitest'
import { expectSameAsNative } from './support/compare-native.ts'

it.for([
  ['words.cpp', ['data/numbers.txt']],
  ['words.rs', ['data/numbers.txt']],
  ['words.go', []],
] as const)(
  'WSM-6 %s with arguments %j gives the same output whether it runs as a task or natively',
  ([source, args], context) => expectSameAsNative(source, args, context),
)
