/** Extracts the code samples from the documentation. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { ROOT } from './server-process.js'

export interface Sample {
  /** The last file name, such as `lock.ts`, that the paragraph before the block mentions. */
  readonly file: string | undefined
  readonly code: string
}

/** Returns a page's code blocks in one language, in order. */
export const samplesIn = (page: string, language: string): readonly Sample[] => {
  const text = readFileSync(join(ROOT, page), 'utf8')
  return Array.from(text.matchAll(new RegExp(`^ *\`\`\`${language}\n([^]*?)^ *\`\`\`$`, 'gm')), (block) => {
    const paragraph = text.slice(0, block.index).trimEnd().split('\n\n').at(-1)
    return { file: paragraph?.match(/(?<=`)[\w.]+\.(?:ts|py)(?=`)/g)?.at(-1), code: block[1] ?? '' }
  })
}
