export function installWindowsCommand(folder: string): void
