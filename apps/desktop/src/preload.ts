/** Runs in the sandboxed page before its scripts, and gives them `window.askeeDesktop`. */
import type { DesktopBridge } from '@askee/dashboard/desktop'

declare const require: (name: 'electron') => typeof import('electron/renderer')
const { contextBridge, ipcRenderer } = require('electron')

const bridge: DesktopBridge = {
  settings: () => ipcRenderer.invoke('settings'),
  setSettings: (change) => ipcRenderer.invoke('setSettings', change),
  scanScreen: () => ipcRenderer.invoke('scanScreen'),
  selfTest: () => ipcRenderer.invoke('selfTest'),
  openWindow: (screen) => ipcRenderer.invoke('openWindow', screen),
}
contextBridge.exposeInMainWorld('askeeDesktop', bridge)
