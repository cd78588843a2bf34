import type { AgentInit } from '@askee/agent'

/** The only network options in which a simulated agent differs from a user's. They keep its traffic on this computer. */
export const LOOPBACK_OPTIONS = {
  listen: ['/ip4/127.0.0.1/tcp/0'],
  localDiscovery: 'off',
} as const satisfies Partial<AgentInit>

/** The same for `askee agent`. */
export const LOOPBACK_FLAGS = ['--listen', ...LOOPBACK_OPTIONS.listen, '--no-mdns'] as const
