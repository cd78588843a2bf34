/**
 * Returns a proxy of `part` with some methods replaced, for injecting faults and delays. Other members are forwarded to
 * the original, so its private fields keep working.
 */
export function overrideMethods<T extends object>(part: T, replaced: Partial<T>): T {
  return new Proxy(part, {
    get(target, name) {
      const own = Reflect.get(replaced, name)
      if (own !== undefined) return own
      const value = Reflect.get(target, name)
      return typeof value === 'function' ? value.bind(target) : value
    },
  })
}
