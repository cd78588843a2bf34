interface SheetSection {
  readonly heading: string
  readonly items: readonly string[]
}

/** The document on which a volunteer keeps the recovery code. */
export interface RecoverySheet {
  readonly title: string
  /** The computer and the date. */
  readonly subtitle: string
  /** The projects' names, which are untrusted. */
  readonly projects: SheetSection
  readonly sections: readonly SheetSection[]
  readonly code: string
}

/** Writes the sheet as a text file that restores as a whole. The code comes last, so that no prose is taken for its addresses. */
export function formatRecoverySheet({ title, subtitle, projects, sections, code }: RecoverySheet): string {
  const parts = [{ ...projects, items: projects.items.map(defuse) }, ...sections]
    .filter(({ items }) => items.length > 0)
    .map(({ heading, items }) => [heading, ...items].join('\n- '))
  return `${[`${title}\n${subtitle}`, ...parts, code].join('\n\n')}\n`
}

/** Removes the punctuation with which a name could pass for a code or a link. */
function defuse(name: string): string {
  return name.replace(/\P{L}/gu, (one) => (/[:;=\p{Cc}]/u.test(one.normalize('NFKC')) ? ' ' : one))
}
