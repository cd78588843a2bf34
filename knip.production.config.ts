/** For `knip --production`: finds code that only tests use, even if its package exports it. */
import base from './knip.json' with { type: 'json' }

export default {
  ...base,
  includeEntryExports: true,
  include: ['files', 'exports'],
  ignoreIssues: {
    // An unused re-export is reported where it is defined.
    '**/{index,browser,machines,all,testing}.ts': ['exports'],
    '**/testing/**': ['exports'],
    // The bundler imports these in place of other modules.
    '{apps/tab/src/polyfills,packages/*/src/browser}/**': ['exports'],
    // Only the maintainers' scripts use these.
    '{scripts,packages/build-tools,packages/updates/src/maintain}/**': ['exports'],
    'packages/manual/src/changelog.ts': ['exports'],
  },
}
