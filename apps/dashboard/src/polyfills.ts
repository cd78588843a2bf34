/** Polyfills that the page's libraries need in Chromium 83. Import this first. */
const missing: readonly (readonly [object, string, unknown])[] = [
  [
    Object,
    'hasOwn',
    (value: object, key: PropertyKey) => Object.getOwnPropertyDescriptor(value, key) !== undefined,
  ],
  [Array.prototype, 'at', at],
  [String.prototype, 'at', at],
  [Uint8Array.prototype, 'at', at],
]

for (const [place, name, value] of missing) {
  if (!(name in place)) Object.defineProperty(place, name, { value, configurable: true, writable: true })
}

function at(this: ArrayLike<unknown>, index: number): unknown {
  return this[index < 0 ? this.length + index : index]
}
