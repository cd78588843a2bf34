import type { StatusText } from '@askee/dashboard/i18n'

/**
 * The style of the notices that the window shows while no agent runs. Its values are copied from
 * `apps/dashboard/style/tokens.css`.
 */
const STYLE = `
:root { color-scheme: light dark }
body { margin: 48px 56px; background: #fff; color: #121614;
  font: 1.6875rem / 1.3 -apple-system, "Segoe UI", Cantarell, Ubuntu, Roboto, "Noto Sans", Arial, sans-serif }
h1, p { display: inline; font: inherit }
p { color: #58605c }
a { display: block; width: fit-content; margin-top: 32px; padding: 10px 24px; border: 2px solid; border-radius: 8px;
  color: inherit; font-size: 1rem; font-weight: 600; text-decoration: none }
@media (prefers-color-scheme: dark) { body { background: #131615; color: #eceeed } p { color: #a3aca7 } }`

/** The target of a notice's button. The window intercepts it, so nothing is loaded. */
export const NOTICE_BUTTON_URL = 'https://button.invalid/'

/** A data URL for a static page with this message. */
export function buildNoticeUrl({ say, because }: StatusText, button?: string): string {
  const link =
    button === undefined ? '' : `<a role="button" href="${NOTICE_BUTTON_URL}">${escaped(button)}</a>`
  const page = `<!doctype html><meta charset="utf-8">
<meta http-equiv="content-security-policy" content="default-src 'none'; style-src 'unsafe-inline'">
<title>Askee</title><style>${STYLE}</style><h1>${escaped(say)}</h1> <p>${escaped(because)}</p>${link}`
  return `data:text/html;charset=utf-8,${encodeURIComponent(page)}`
}

function escaped(text: string): string {
  return text.replace(/[&<>]/g, (sign) => `&#${sign.charCodeAt(0)};`)
}
