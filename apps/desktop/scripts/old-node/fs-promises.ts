import { promises } from 'node:fs'

export const { lstat, rename } = promises
