import { mergeConfig } from 'vitest/config'
import config from '../../../vitest.config.ts'

/** Under Wine the workspaces are packages in `node_modules`, which `vi.mock` reaches only if Vite loads them. */
const INLINE_WORKSPACES = { test: { server: { deps: { inline: [/@askee/] } } } }

const projects = (config.test?.projects ?? []).map((project) =>
  mergeConfig(project as object, INLINE_WORKSPACES),
)

export default { test: { ...config.test, projects } }
