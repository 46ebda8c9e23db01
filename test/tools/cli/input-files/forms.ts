/** The forms in which editors and shells save a text file, and the test that gives one kind of file in each of them. */
import { writeFileSync } from 'node:fs'
import { expect } from 'vitest'
import { messageWith, type Value } from '../../../support/messages.js'

const crlf = (text: string): string => text.replaceAll('\n', '\r\n')
const utf16 = (text: string): Buffer => Buffer.from(crlf(text), 'utf16le')

/** Each function returns undefined if the form does not apply to the file. */
const FORMS = {
  mark: (text) => `\ufeff${text}`,
  markAndCrlf: (text) => `\ufeff${crlf(text)}`,
  crlf,
  utf16: (text) => utf16(`\ufeff${text}`),
  utf16BigEndian: (text) => utf16(`\ufeff${text}`).swap16(),
  utf16WithoutMark: utf16,
  indented: (text) => text.replaceAll(/^(?=.)/gm, '  '),
  blankLines: (text) => `\n${text.replaceAll('\n', '\n\n')}`,
  noFinalNewline: (text) => text.trimEnd(),
  empty: () => '',
  latin1: (text) => (text.includes('ö') ? Buffer.from(text, 'latin1') : undefined),
  latin1Comment: (text, comment) =>
    comment && Buffer.concat([Buffer.from(`${comment} Zürich\n`, 'latin1'), Buffer.from(text)]),
} satisfies Record<string, (text: string, comment?: string) => string | Buffer | undefined>

/** The values that the error for each refused form must contain. */
export type Causes = { readonly [Form in keyof typeof FORMS]?: readonly Value[] }

/** Rejects with the error of the command. */
type Read = () => Promise<unknown>

export interface InputFile {
  readonly file: string
  /** The clean content. If it has an "ö" outside its comments, it is also saved in Latin-1. */
  readonly text: string
  /** The start of a comment, if the format has comments. */
  readonly comment?: string
  readonly read: Read
  /** What `read` returns for the clean file, and for every form that has no entry below. */
  readonly result: unknown
  readonly causes: Causes
  /** What `read` returns for the empty file, if that is valid. */
  readonly resultIfEmpty?: unknown
}

/** Expects the clean result or the named cause for each form. */
export const checkForms = async ({ causes, comment, file, read, result, text, ...rest }: InputFile): Promise<void> => {
  const causeOf = new Map(Object.entries(causes))
  for (const [form, save] of Object.entries({ clean: () => text, ...FORMS })) {
    const content = save(text, comment)
    if (content === undefined) continue
    writeFileSync(file, content)
    const outcome = await read().catch((error: unknown) => ({ error: String(error) }))
    const cause = causeOf.get(form)
    const expected = form === 'empty' && 'resultIfEmpty' in rest ? rest.resultIfEmpty : result
    expect.soft(outcome, form).toEqual(cause === undefined ? expected : { error: messageWith(...cause) })
  }
}
