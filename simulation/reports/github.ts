/** Confines untrusted text in the log and the job summary of GitHub Actions. */

/** Wraps untrusted output so that GitHub ignores workflow commands in it. `token` must be one unguessable word. */
export const withoutCommands = (lines: string, token: string): string =>
  `::stop-commands::${token}\n${lines}::${token}::\n`

/** Returns a Markdown code block whose fence is longer than any run of backticks in the text. */
export const codeBlock = (text: string, language = ''): string => {
  // Starting at 2 gives the minimum fence of three backticks.
  const longest = (text.match(/`+/g) ?? []).reduce((max, run) => Math.max(max, run.length), 2)
  const fence = '`'.repeat(longest + 1)
  return `${fence}${language}\n${text}\n${fence}`
}
