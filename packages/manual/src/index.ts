/** Parses and searches the manual, in Node and in a browser. `@askee/manual/files` reads its pages. */
export { listUpgradeSteps } from './changelog.ts'
export { type Content, type Element, parsePage, type Section, selectSection, textOf } from './page.ts'
export { createSearch, type SearchResult } from './search.ts'
export { findTopics, INDEX_TOPIC, pathOf, type Sources } from './topics.ts'
