/** The source folders that are compiled into dist/. */
export const FOLDERS: readonly string[]

/** Runs `work` while holding a lock file. */
export declare const withLock: <A>(file: string, work: () => A) => A
