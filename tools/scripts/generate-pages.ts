/** Regenerates the pictures, tables and links in the docs. Usage: `npx tsx tools/scripts/generate-pages.ts`. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { generatedFiles, pageOfActions } from './pages/generated.js'

const root = fileURLToPath(new URL('../..', import.meta.url))
const files = [...generatedFiles(root), pageOfActions(root)]
for (const { file, text } of files) writeFileSync(join(root, file), text)
console.log(`${files.length} files → docs`)
