import { it } from 'vitest'
import { expectSameAsAtHome } from './support/at-home.ts'

it('WSM-6 a C program behaves the same as a task and natively', () =>
  expectSameAsAtHome('behaviour.c', ['one', 'two words', '']))
