/** Converts the quotes of an expected command to those of this system's shell. */
export function withLocalQuotes(command: string): string {
  return process.platform === 'win32' ? command.replaceAll("'", '"') : command
}
