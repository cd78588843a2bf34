import { it } from 'vitest'
import { expectSameAsNative } from './support/compare-native.ts'

it('WSM-6 a C program behaves the same whether it runs as a task or natively', (context) =>
  expectSameAsNative('behaviour.c', ['one', 'two words', ''], context))
