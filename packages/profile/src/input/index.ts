/** Input on Linux desktops. This entry point is small, because the freezer's watcher process loads it. */
export type { InputAdapter } from './adapter.ts'
export { Bus } from './bus.ts'
export { findDesktop } from './desktop.ts'
export { gnomeInput } from './gnome.ts'
export { waylandInput } from './wayland.ts'
