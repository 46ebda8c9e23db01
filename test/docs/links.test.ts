/**
 * Checks the links in all pages, and the pages and sections that messages, alerts and comments refer to. It needs git,
 * so it is not part of `npm test`.
 *
 * @module-tag gate
 */
import { beforeAll, describe, expect, it } from 'vitest'
import type { Files } from '../support/links.js'
import { deadLinks, deadReferences, repositoryFiles, withFile } from '../support/links.js'

let files: Files
beforeAll(() => {
  files = withFile(repositoryFiles(), 'docs/target.md', '# A `title`\n\n## A title\n\n```sh\n# comment\n```\n')
})

describe('the check of links', () => {
  const check = (text: string) => deadLinks(withFile(files, 'docs/new.md', text), ['docs/new.md'])

  it('finds no dead link in any page', () => {
    expect(deadLinks(files)).toEqual([])
  })

  it.each([
    'gone.md',
    '#gone',
    'target.md#comment',
    '../LICENSE#L9999',
    '../src/core/peer.ts#gone',
    '../dist',
    '/target.md',
  ])('reports a link, a bold link and a picture that lead to %s', (link) => {
    for (const text of [`[two\n[lines]](${link})`, `**[\`code\`](${link})**`, `![picture](${link})`])
      expect(check(text)).toEqual([`docs/new.md: ${link}`])
  })

  it.each(['target.md#a-title', 'target.md#a-title-1', '../LICENSE#L1', '../src/core/peer.ts#step', '../src'])(
    'accepts %s',
    (link) => {
      expect(check(`[local](${link}), [web](https://example.org/) and \`[code](gone.md)\``)).toEqual([])
    },
  )

  it.each(['[a]: gone.md', '<img src="gone.svg">'])('refuses to skip %s', (text) => {
    expect(() => check(text)).toThrow('[text](target)')
  })
})

describe('the check of references', () => {
  const check = (text: string) => deadReferences(withFile(files, 'src/new.ts', text), ['src/new.ts'])

  it('finds no dead reference in the sources and deployment files', () => {
    // Tests and CI scripts also name pages that they create.
    const sources = files.names.filter((name) => !/^(?:test|\.ci)\/|\.md$/.test(name))
    expect(deadReferences(files, sources)).toEqual([])
  })

  it.each(['docs/gone.md', 'README.md#gone', '"Gone" in docs/target.md'])('reports only %s', (dead) => {
    expect(check(`See docs/target.md#a-title, "A title" in docs/target.md and ${dead}.`)).toEqual([
      `src/new.ts: ${dead}`,
    ])
  })

  it('fails if there is nothing to check', () => {
    expect(() => check('')).toThrow('no references')
  })
})
