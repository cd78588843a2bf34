import type { JobFileRole } from '@askee/client'
import type { JSX } from 'preact'
import { useRef, useState } from 'preact/hooks'
import { Button } from '../components/controls.tsx'
import { bytes, messages } from '../i18n/index.ts'
import { addFilesToSelection, type FileSelection } from './draft.ts'

/** Maximum number of file names shown for a selection. */
const MAX_LISTED = 3

/** A form row for choosing a job's program, input files or shared files. */
export function FilePickerRow(props: {
  role: JobFileRole
  selection: FileSelection
  onChange: (selection: FileSelection) => void
}): JSX.Element {
  const { role, selection, onChange } = props
  const text = messages.jobs
  const { title, hint } = text.roles[role]
  const isProgram = role === 'program'
  const [refused, setRefused] = useState<readonly string[]>([])
  const add = async (files: File[]): Promise<void> => {
    const next = await addFilesToSelection(isProgram ? new Map() : selection, files)
    setRefused(next.refused)
    onChange(next.selection)
  }
  const size = bytes([...selection.values()].reduce((sum, file) => sum + file.size, 0))
  return (
    <li>
      <span class="name">{title}</span>
      <span class="chosen" aria-live="polite">
        {selection.size > 0 && <span>{listNames([...selection.keys()])}</span>}
        <span class="quiet">
          {selection.size === 0 ? hint : isProgram ? size : text.files({ files: selection.size, size })}
        </span>
        {refused.length > 0 && <b role="alert">{text.sameName(listNames(refused))}</b>}
      </span>
      <span class="choose">
        {selection.size > 0 && !isProgram && (
          <Button
            class="link"
            text={text.remove}
            label={`${text.remove}: ${title}`}
            onClick={() => {
              setRefused([])
              onChange(new Map())
            }}
          />
        )}
        <Picker kind={isProgram ? 'file' : 'files'} title={title} onPick={add} />
        {!isProgram && <Picker kind="folder" title={title} onPick={add} />}
      </span>
    </li>
  )
}

function listNames(paths: readonly string[]): string {
  return paths.slice(0, MAX_LISTED).join(', ') + (paths.length > MAX_LISTED ? ', …' : '')
}

function Picker(props: {
  kind: 'file' | 'files' | 'folder'
  title: string
  onPick: (files: File[]) => void
}): JSX.Element {
  const { kind, title, onPick } = props
  const input = useRef<HTMLInputElement>(null)
  const label = messages.jobs.choose[kind]
  const open = (): void => {
    if (input.current === null) return
    input.current.webkitdirectory = kind === 'folder'
    input.current.click()
  }
  return (
    <>
      <Button text={label} label={`${label}: ${title}`} onClick={open} />
      <input
        ref={input}
        type="file"
        hidden
        multiple={kind === 'files'}
        accept={kind === 'file' ? '.wasm,.py' : undefined}
        onChange={({ currentTarget }) => {
          const files = Array.from(currentTarget.files ?? [])
          // Lets the user choose the same file again after editing it.
          currentTarget.value = ''
          if (files.length > 0) onPick(files)
        }}
      />
    </>
  )
}
