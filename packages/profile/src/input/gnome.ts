import { z } from 'zod'
import type { InputAdapter } from './adapter.ts'
import type { Bus } from './bus.ts'

const answerSchema = z.tuple([z.union([z.bigint(), z.number()])])

/** Reads the idle time from GNOME's idle monitor, which also works on Wayland. */
export function gnomeInput(bus: Bus): InputAdapter {
  return {
    name: 'gnome',
    async read(now) {
      const answer = await bus.call({
        destination: 'org.gnome.Mutter.IdleMonitor',
        path: '/org/gnome/Mutter/IdleMonitor/Core',
        interface: 'org.gnome.Mutter.IdleMonitor',
        member: 'GetIdletime',
      })
      const idle = answerSchema.safeParse(answer).data?.[0]
      return idle === undefined ? 'absent' : now - Number(idle)
    },
    close: () => bus.close(),
  }
}
