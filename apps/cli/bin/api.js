// The entry point of `import … from 'askee'`.
import { load } from './bundle.js'

if (Number.parseInt(process.versions.node, 10) < 24)
  throw new Error(`the askee API needs Node 24 (this is ${process.version}). To get it: npm install node@24`)

export const { connect } = await load('apps/cli/src/api.ts')
