import type { ContentGroupView, RecordListingView } from '@askee/client'
import { escapeTerminalText as escapeInvisible } from '@askee/core/text'
import type { JSX } from 'preact'
import { Fold, Icon, ListRow, Section, ShellCommand } from '../components/basics.tsx'
import { bytes, count, messages } from '../i18n/index.ts'

/** A longer list is folded. */
const MAX_UNFOLDED = 10
/** The kinds whose names mean nothing to the author. */
const FOLDED_KINDS: readonly ContentGroupView['kind'][] = ['items', 'receipts', 'runtime']
/** How many files a warning names. */
const MAX_NAMED = 10

/** What the author should know before publishing. */
export function RecordWarnings({ listing }: { listing: RecordListingView }): JSX.Element {
  const { lost, withheld, removedFiles, severalVersions, homeFoundIn } = listing
  const text = messages.record.warnings
  const quote = (name: string): string => messages.quoted(escapeInvisible(name))
  const named = severalVersions.slice(0, MAX_NAMED).map(({ name }) => quote(name))
  const warnings = [
    homeFoundIn !== null && text.home(quote(homeFoundIn)),
    named.length > 0 &&
      text.versions({ names: named.join(', '), more: severalVersions.length - named.length }),
    lost > 0 && text.lost(lost),
    withheld > 0 && text.withheld(withheld),
    removedFiles > 0 && text.removedFiles(removedFiles),
  ].filter((warning) => warning !== false)
  return (
    <>
      {warnings.map((warning) => (
        <div class="clash record-warning" key={warning}>
          <Icon name="problem" size={22} />
          <p>{warning}</p>
        </div>
      ))}
    </>
  )
}

/** Lists each kind of content with its names and sizes. */
export function RecordContents({ id, listing }: { id: string; listing: RecordListingView }): JSX.Element {
  return (
    <Section title={messages.record.contents}>
      <div class="record-contents">
        {listing.contents.map((group) => (
          <ContentGroup key={group.kind} id={id} group={group} />
        ))}
      </div>
    </Section>
  )
}

function ContentGroup({ id, group }: { id: string; group: ContentGroupView }): JSX.Element {
  const { kind, entries } = group
  const text = messages.record
  const [title, note] = text.kinds[kind]
  const hasSizes = kind !== 'volunteers'
  const amount = hasSizes ? text.amount({ count: group.count, size: bytes(group.bytes) }) : count(group.count)
  const omitted = entries.length === 0 ? 0 : group.count - entries.length
  const isOpen =
    kind === 'packages' ||
    kind === 'variables' ||
    (!FOLDED_KINDS.includes(kind) && group.count <= MAX_UNFOLDED)
  return (
    <Fold title={title} note={amount} isOpen={isOpen} isLazy>
      {note !== '' && <p class="quiet small">{note}</p>}
      {entries.length > 0 && (
        <ul class="rows">
          {entries.map(({ name, version, bytes: size }, index) => (
            <ListRow
              // Two versions of a file have the same name.
              key={`${index} ${name}`}
              name={<code>{escapeInvisible(version ? `${name} ${version}` : name)}</code>}
              value={hasSizes && bytes(size)}
            />
          ))}
        </ul>
      )}
      {omitted > 0 && (
        <>
          <p class="quiet small">{text.more(omitted)}</p>
          <ShellCommand>{`askee record ${id.slice(0, 12)} --dry-run --all`}</ShellCommand>
        </>
      )}
    </Fold>
  )
}
