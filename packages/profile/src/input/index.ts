/** Detects user input on Linux desktops. This entry point is kept small, because the freezer's watcher process loads it. */
export type { InputAdapter } from './adapter.ts'
export { DBusConnection } from './bus.ts'
export { findDesktop } from './desktop.ts'
export { createGnomeInputAdapter } from './gnome.ts'
export { createWaylandInputAdapter } from './wayland.ts'
