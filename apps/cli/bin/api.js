// The entry point of `import … from 'askee'` and of `require('askee')`, which forbids a top-level await.
import { createRequire } from 'node:module'
import { locate } from './bundle.js'

if (Number.parseInt(process.versions.node, 10) < 26)
  throw new Error(`the askee API needs Node 26 (this is ${process.version}). To get it: npm install node@26`)

export const { connect, runLocally, verify } = createRequire(import.meta.url)(locate('apps/cli/src/api.ts'))
