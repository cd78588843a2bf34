import type { ElectronApi } from './electron.ts'
import { startDesktopApp } from './start.ts'

/** Loads the `electron` module, which exists only inside Electron. Other files import only its types. */
declare const require: (name: 'electron') => ElectronApi
declare const __dirname: string

// Without a listener, this signal opens Node's debugger. The fuse against that is set only in an installed app.
process.on('SIGUSR1', () => undefined)

void startDesktopApp(require('electron'), __dirname)
