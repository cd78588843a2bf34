/** Detects user input on Linux desktops. This entry point is kept small, because the freezer's watcher process loads it. */
export type { UserInputAdapter } from './adapter.ts'
export { DBusConnection } from './bus.ts'
export { findDesktopSession } from './desktop.ts'
export { createGnomeInputAdapter } from './gnome.ts'
export { createWaylandInputAdapter } from './wayland.ts'
