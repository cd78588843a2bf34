import { it } from 'vitest'
import { expectSameAsNative } from './support/compare-native.ts'

it.each([
  ['words.cpp', ['data/numbers.txt']],
  ['words.rs', ['data/numbers.txt']],
  ['words.go', []],
] as const)('WSM-6 a program does as a task what it does at home: %s %j', expectSameAsNative)
