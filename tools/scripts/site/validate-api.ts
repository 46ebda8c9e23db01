/** Exits with 1 if the public API is not fully documented. The arguments are further entry points to validate. */
import { validateApi } from './api.js'

process.exitCode = (await validateApi(process.argv.slice(2))) ? 0 : 1
