/** Messages that name a job's options. Each front end spells those in its own syntax: `--memory-mb 512` or `memory_mb=512`. */
import type { Phrase } from '@askee/client'

/** Builds a phrase from a template that may contain other phrases. */
export function phrase(texts: TemplateStringsArray, ...values: (string | number | Phrase)[]): Phrase {
  return texts
    .flatMap((text, i) => {
      const value = values[i] ?? ''
      return typeof value === 'object' ? [text, ...value] : [`${text}${value}`]
    })
    .filter((part) => part !== '')
}

/** @param name the option's flag, without the leading dashes */
export function option(name: string, value?: string | number): Phrase {
  return [{ option: name, ...(value !== undefined && { value: String(value) }) }]
}

/** Spells a message for the command line. */
export function withFlags(message: string | Phrase): string {
  if (typeof message === 'string') return message
  return message
    .map((part) =>
      typeof part === 'string' ? part : `--${part.option}${part.value ? ` ${part.value}` : ''}`,
    )
    .join('')
}
