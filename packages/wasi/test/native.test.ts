import { it } from 'vitest'
import { expectSameAsNative } from './support/compare-native.ts'

it('WSM-6 a C program behaves the same as a task and natively', () =>
  expectSameAsNative('behaviour.c', ['one', 'two words', '']))
