/** Vitest's global setup. Many tests run the built programs, so dist/ must be current before the first one starts. */
export { build as setup } from './server-process.js'
