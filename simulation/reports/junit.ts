/**
 * JUnit XML reports, which most CI systems can read.
 *
 * junit-report-builder 5.1 is not used because it escapes only the first `]]>` of a text, which allows markup
 * injection.
 */
import { escapeAttribute, escapeText } from '../../src/text/markup.js'

export interface TestSuite {
  readonly name: string
  readonly seconds?: number
  readonly cases: readonly TestCase[]
}

export interface TestCase {
  readonly className: string
  readonly name: string
  readonly seconds?: number
  readonly result: TestResult
}

export type TestResult =
  /** `text` is written to `<system-out>`. */
  | { readonly kind: 'Passed'; readonly text?: string }
  | { readonly kind: 'Skipped'; readonly message: string }
  | { readonly kind: 'Failure'; readonly type: string; readonly message: string; readonly text: string }
  /** The test produced no verdict. */
  | { readonly kind: 'Error'; readonly message: string; readonly text?: string }

/** Returns an XML document with one test suite. */
export const renderJunit = ({ name, seconds, cases }: TestSuite): string => {
  const count = (kind: TestResult['kind']): number => cases.filter(({ result }) => result.kind === kind).length
  const counts =
    `name="${escapeAttribute(name)}" tests="${cases.length}" failures="${count('Failure')}" ` +
    `errors="${count('Error')}" skipped="${count('Skipped')}"${time(seconds)}`
  return [
    '<?xml version="1.0" encoding="UTF-8"?>',
    `<testsuites ${counts}>`,
    `  <testsuite ${counts}>`,
    ...cases.map(renderCase),
    '  </testsuite>',
    '</testsuites>',
    '',
  ].join('\n')
}

const time = (seconds: number | undefined): string => (seconds === undefined ? '' : ` time="${seconds.toFixed(3)}"`)

const renderCase = ({ className, name, seconds, result }: TestCase): string => {
  const attributes = `classname="${escapeAttribute(className)}" name="${escapeAttribute(name)}"${time(seconds)}`
  const begin = `    <testcase ${attributes}`
  const inside = renderResult(result)
  return inside === '' ? `${begin}/>` : `${begin}>${inside}</testcase>`
}

const renderResult = (result: TestResult): string => {
  switch (result.kind) {
    case 'Passed':
      return result.text === undefined ? '' : `<system-out>${escapeText(result.text)}</system-out>`
    case 'Skipped':
      return `<skipped message="${escapeAttribute(result.message)}"/>`
    case 'Failure':
      return (
        `<failure type="${escapeAttribute(result.type)}" message="${escapeAttribute(result.message)}">` +
        `${escapeText(result.text)}</failure>`
      )
    case 'Error':
      return `<error message="${escapeAttribute(result.message)}">${escapeText(result.text ?? '')}</error>`
  }
}
