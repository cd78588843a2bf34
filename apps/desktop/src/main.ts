import type { ElectronApi } from './electron.ts'
import { startDesktopApp } from './start.ts'

/** Loads the `electron` module, which exists only inside Electron. Other files import only its types. */
declare const require: (name: 'electron') => ElectronApi
declare const __dirname: string

void startDesktopApp(require('electron'), __dirname)
