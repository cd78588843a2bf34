/**
 * The part of `assemblyscript/asc` that Askee calls. tsconfig.json uses this file instead of the package's own types, which
 * replace Node's `console` with one that has only `log`.
 */
export function main(
  args: string[],
  options?: {
    readFile?: (name: string, baseDir: string) => string | null
    writeFile?: (name: string, contents: Uint8Array | string) => void
  },
): Promise<{ error: Error | null; stderr: { toString(): string } }>
