/** Prose lint: rejects wording that hides the actor or replaces a standard term. It does not check spelling. */

/** Rejected words and phrases, by the suggested replacement. Words also match inside identifiers. */
const REJECTED = {
  'name the actor': ['nobody', 'anybody', 'somebody', 'everybody', 'whoever', 'whomever', 'whom', 'oneself'],
  'it or its': ['he', 'him', 'his', 'himself'],
  receives: ['hear', 'hears', 'heard', 'is told', 'are told', 'was told', 'were told'],
  accepts: ['believe', 'believes', 'believed'],
  'rejected or implausible': ['doubted'],
  'steps down': ['give way', 'gives way', 'gave way', 'given way'],
  unsuccessfully: ['vain'],
  forever: ['for ever', 'for good'],
  again: ['anew', 'once more'],
  'the number of': ['so many', 'so often', 'so long'],
  'in flight': ['under way', 'on its way', 'on their way'],
  'truncated or isolated': ['cut off', 'cuts off'],
  disconnects: ['hang up', 'hangs up', 'hung up'],
  'unauthenticated peer': ['stranger', 'strangers'],
  timeout: ['patience'],
  rare: ['seldom'],
  fix: ['mend', 'mends', 'mended'],
  inject: ['let loose'],
  check: ['judge', 'judges', 'judged', 'judging'],
  scenario: ['scene', 'scenes'],
  'summary or scenario': ['story', 'stories'],
  event: ['happening', 'happenings', 'saying', 'sayings'],
}

const entries = Object.entries(REJECTED).flatMap(([advice, texts]) => texts.map((text) => ({ text, advice })))
/** The separator keeps "for ever" distinct from "forever". */
const joined = (text) => text.replaceAll(' ', 'x')
const capitalized = (text) => text[0].toUpperCase() + text.slice(1)
const phrases = entries.filter(({ text }) => text.includes(' ')).flatMap(({ text }) => [text, capitalized(text)])
/** Patterns that find a rejected text, also inside an identifier. */
const spellings = entries.flatMap(({ text }) => [`(?<![a-z])${text}`, capitalized(text), text.toUpperCase()])

export default {
  globRoot: '..',
  files: [
    '**/*.{md,ts,tsx,mts,js,mjs,cjs,py,go,lean,java,c,css,html,svg,txt,yaml,yml}',
    '.ci/*',
    'deploy/**',
    'tools/scripts/*',
  ],
  ignorePaths: ['node_modules', '.lake', '/dist', '/data', '/.git', '/.ci/cspell.config.mjs'],
  enableGlobDot: true,
  loadDefaultConfiguration: false,
  // Without a dictionary, CSpell tries to split every word, which is slow. It therefore gets only the suspect lines.
  includeRegExpList: [new RegExp(`^.*(?:Who|${spellings.join('|')})(?![a-z]).*`, 'gm')],
  unknownWords: 'report-flagged',
  minWordLength: 2,
  // Unknown words count toward this limit, although they are not reported.
  maxNumberOfProblems: 1_000_000,
  flagWords: entries.map(({ text, advice }) => `${joined(text)}->${advice}`),
  // CSpell checks single words, so each phrase is joined into one word first.
  substitutionDefinitions: [{ name: 'phrases', entries: phrases.map((text) => [text, joined(text)]) }],
  // A sentence that starts with "Who" hides its actor. The relative pronoun is fine.
  substitutions: ['phrases', ['Who ', 'Whoever ']],
}
