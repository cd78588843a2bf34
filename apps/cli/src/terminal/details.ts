import { isatty } from 'node:tty'
import { omitDetails } from '@askee/client'
import { Option } from 'commander'

type Stream = 'stdout' | 'stderr'

export function createDetailsOption(): Option {
  return new Option('--details', 'show the technical details that pipes and files always get')
}

/** Whether to print fuel, traps, engines and bounds. Pipes and files always get them, because scripts parse those lines. */
export function showsDetails(stream: Stream): boolean {
  const isRequested = process.argv.find((word) => word === '--details' || word === '--') === '--details'
  return isRequested || !isatty(stream === 'stdout' ? 1 : 2)
}

/** Returns the text in the form that suits the stream's reader. */
export function tailorTo(stream: Stream, text: string): string {
  return showsDetails(stream) ? text : omitDetails(text)
}
