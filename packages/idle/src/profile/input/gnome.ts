import type { UserInputAdapter } from './adapter.ts'
import type { DBusConnection } from './bus.ts'

/** Reads the idle time from GNOME's idle monitor, which also works on Wayland. */
export function createGnomeInputAdapter(bus: DBusConnection): UserInputAdapter {
  return {
    name: 'gnome',
    async read(now) {
      const answer = await bus.call({
        destination: 'org.gnome.Mutter.IdleMonitor',
        path: '/org/gnome/Mutter/IdleMonitor/Core',
        interface: 'org.gnome.Mutter.IdleMonitor',
        member: 'GetIdletime',
      })
      const idle = answer?.[0]
      return typeof idle === 'bigint' || typeof idle === 'number' ? now - Number(idle) : 'absent'
    },
    close: () => bus.close(),
  }
}
