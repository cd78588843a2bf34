import './polyfills.ts'
import './platform.ts'
import { render } from 'preact'
import { connectToAgent } from './agent/connection.ts'
import { App } from './app.tsx'
import { findHiddenText } from './hidden-text.ts'
import { language, loadTranslation } from './i18n/index.ts'
import { getPreference } from './preferences.ts'

// The desktop app's self-test calls it.
Object.assign(globalThis, { askeeFindHiddenText: findHiddenText })

document.documentElement.lang = language
const theme = getPreference('look')
if (theme !== null) document.documentElement.dataset.theme = theme
void loadTranslation().then(() => render(<App />, document.getElementById('app') as HTMLElement))
void connectToAgent()
