import './polyfills.ts'
import './platform.ts'
import { render } from 'preact'
import { connect } from './agent/connection.ts'
import { App } from './app.tsx'
import { preference } from './preferences.ts'
import { language } from './words/language.ts'

document.documentElement.lang = language
const look = preference('look')
if (look !== null) document.documentElement.dataset.theme = look
render(<App />, document.getElementById('app') as HTMLElement)
void connect()
