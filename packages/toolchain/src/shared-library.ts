/** A task cannot load libraries. For makefiles that only build a shared one, Askee writes a static library under its name. */
import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { runSetupCommand, type ZigInstallation } from './zig.ts'

/** Archives the object files among the linker's inputs, and the members of archives among them. */
export async function writeSharedLibrary(
  zig: ZigInstallation,
  inputs: readonly string[],
  output: string,
): Promise<void> {
  const files = inputs.filter((input) => !input.startsWith('-') && existsSync(input))
  await rm(output, { force: true })
  await runSetupCommand(zig.command, ['ar', 'qcsL', output, ...files], '.')
}

/** Replaces each `-lNAME` by the path of `libNAME.so`, if the `-L` folders have that but no `libNAME.a`. */
export function resolveSharedLibraries(inputs: readonly string[]): string[] {
  const folders = inputs.filter((input) => input.startsWith('-L')).map((input) => input.slice(2))
  return inputs.map((input) => {
    const find = (extension: string): string | undefined =>
      folders.map((folder) => join(folder, `lib${input.slice(2)}.${extension}`)).find(existsSync)
    return input.startsWith('-l') && find('a') === undefined ? (find('so') ?? input) : input
  })
}
