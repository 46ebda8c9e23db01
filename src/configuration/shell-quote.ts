/** Formats the arguments of suggested commands, so that they run as printed in a POSIX shell. */

/** Quotes an argument, unless a shell reads it literally. zsh expands a leading `=`. */
export const shellQuote = (word: string): string =>
  /^[\w@%+:,./-][\w@%+:,./=-]*$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`
