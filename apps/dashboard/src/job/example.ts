import type { FileSelection } from './draft.ts'

const SCRIPT = `import sys

with open(sys.argv[1]) as file:
    print(len(file.read().split()))
`
const INPUTS = {
  'reef.txt': 'Corals grow in warm and shallow seas.\n',
  'forest.txt': 'Old trees store carbon for centuries.\n',
  'sky.txt': 'Most stars have planets.\n',
}

/** A small job that fills the form of a new job. Each result is a number, so the job's screen also shows their sum. */
export function createExampleJob(): { program: FileSelection; inputs: FileSelection; args: string } {
  return { program: select({ 'count_words.py': SCRIPT }), inputs: select(INPUTS), args: '{}' }
}

function select(contents: Readonly<Record<string, string>>): FileSelection {
  return new Map(Object.entries(contents).map(([name, text]) => [name, new File([text], name)]))
}
