import koffi from 'koffi'
import type { LibraryLoader } from '../../src/profile/system/library.ts'

/**
 * Creates fake system libraries. koffi still parses each C prototype, and a call must pass as many arguments as the prototype
 * declares.
 */
export function createFakeLibraryLoader(
  functions: Readonly<Record<string, (...args: never[]) => unknown>>,
): LibraryLoader {
  return () => ({
    func(prototype) {
      const [, name = '', parameters = ''] = /(\w+)\((.*)\)/.exec(prototype) ?? []
      koffi.proto(prototype.replace(name, `f${crypto.randomUUID().replaceAll('-', '')}`))
      const implementation = functions[name]
      if (implementation === undefined) throw new Error(`no function ${name}`)
      return (...args) => {
        if (args.length !== parameters.split(',').filter(Boolean).length)
          throw new Error(`bad call of ${name}`)
        return implementation(...(args as never[]))
      }
    },
  })
}
