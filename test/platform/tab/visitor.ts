/** What a visitor does on the invitation page. Scripts for the page are strings, because these tests have no DOM types. */
import type { Page } from 'playwright-core'

export const EMPTY_STORAGE = {
  files: [],
  settings: [],
  databases: [],
  caches: [],
  serviceWorkers: 0,
  cookies: '',
}

export function press(page: Page, name: string): Promise<void> {
  return page.getByRole('button', { name }).click()
}

export async function agree(page: Page): Promise<void> {
  await press(page, 'Help in this tab')
  await page.getByLabel('Processors').selectOption({ index: 0 })
  await press(page, 'Agree and start')
}

/** Waits for a headline. If the tab fails instead, this rejects with the page's text. */
export async function waitForHeadline(page: Page, text: string): Promise<void> {
  const failure = /stopped working|cannot|differently/
  await page
    .locator('h1', { hasText: new RegExp(`${text}|${failure.source}`) })
    .waitFor()
    .catch(async (cause: unknown) => {
      throw new Error(`expected "${text}": ${await page.innerText('main')}`, { cause })
    })
  const headline = await page.innerText('h1')
  if (failure.test(headline) && !headline.includes(text)) throw new Error(await page.innerText('main'))
}

export async function countFinishedTasks(page: Page): Promise<number> {
  return Number(/(\d+) task/.exec(await page.innerText('.project .total'))?.[1] ?? 0)
}

/** Lists everything that the page's origin has stored. */
export function listStorage(page: Page): Promise<unknown> {
  return page.evaluate(`(async () => ({
    files: await Array.fromAsync((await navigator.storage.getDirectory()).keys()),
    settings: [...Object.keys(localStorage), ...Object.keys(sessionStorage)],
    databases: await indexedDB.databases(),
    caches: await caches.keys(),
    serviceWorkers: (await navigator.serviceWorker.getRegistrations()).length,
    cookies: document.cookie,
  }))()`)
}

export async function stopAndErase(page: Page): Promise<void> {
  await press(page, 'End and erase')
  await waitForHeadline(page, 'Ended and erased')
}
