/**
 * The entry point of `tab-contribution.js`: the window's squares, thanks and card. The page loads it after the visitor has agreed.
 * The page's own script is not a module and cannot be split, so this one has its own Preact and messages.
 */
import { render } from 'preact'
import { loadTranslation } from '../../i18n/index.ts'
import { Contribution, type ContributionProps } from '../../project/contribution.tsx'

export async function load(): Promise<void> {
  const sheet = Object.assign(document.createElement('link'), {
    rel: 'stylesheet',
    href: 'tab-contribution.css',
  })
  const styled = new Promise((resolve, reject) => Object.assign(sheet, { onload: resolve, onerror: reject }))
  document.head.append(sheet)
  await Promise.all([styled, loadTranslation('tab-messages')])
}

export function show(props: Pick<ContributionProps, 'project' | 'picture'>, parent: Element): void {
  render(<Contribution {...props} />, parent)
}
