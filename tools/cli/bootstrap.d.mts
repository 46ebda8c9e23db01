/** The source folders that are compiled into dist/. */
export const FOLDERS: readonly string[]
