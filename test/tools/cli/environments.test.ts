/**
 * Runs `zab` with output that cannot be written, and with unusable directories. The scripts need more programs than
 * `npm test` may assume.
 *
 * @module-tag gate
 */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { temporaryDirectory } from '../../support/ensemble.js'
import { zabProgram } from '../../support/zab-process.js'

/** Runs a shell script in an empty directory. The script calls the program as `zab`. */
const runScript = (script: string) => {
  const env = { PATH: process.env['PATH'], NODE: process.execPath, MAIN: zabProgram(), VIOLATION }
  const text = `zab() { "$NODE" "$MAIN" "$@"; }\n${script}`
  return spawnSync('sh', ['-c', text], { cwd: temporaryDirectory(), env, encoding: 'utf8' })
}

const VIOLATION = join(import.meta.dirname, 'check/fixtures/directories/ZK-1154')

/** Writes fail on a descriptor that is open for reading, on every operating system. */
const UNWRITABLE = '1</dev/null'
/** Makes descriptor 4 a pipe whose reader has gone. */
const CLOSED_PIPE = 'mkfifo pipe; exec 3<>pipe 4>pipe 3<&-'
/** A file may have one block, so the first write is partial, as on a disk that fills up. */
const NEARLY_FULL = 'ulimit -f 1'
/** Writes a zoo.cfg whose data directory depends on the working directory. */
const RELATIVE_DATA = 'CFG=$PWD/zoo.cfg; (echo dataDir=data; echo clientPort=2181) >"$CFG"'

it.each([
  [`zab --help ${UNWRITABLE}`, 2, 'EBADF'],
  [`zab museum ${UNWRITABLE}`, 2, 'EBADF'],
  [`zab check "$VIOLATION" ${UNWRITABLE}`, 1, 'EBADF'],
  [`${NEARLY_FULL}; zab museum --json >list`, 2, 'EFBIG'],
  ['touch file; zab explain --out-dir file/page', 2, 'file'],
  ['export TMPDIR=/nonexistent; zab conform --server "true {cfg}"', 2, 'TMPDIR'],
  ['mkdir gone; cd gone; rmdir ../gone; zab init --hosts a,b,c', 2, 'working directory'],
  // systemd would not restart a server after exit code 2.
  [`${RELATIVE_DATA}; mkdir gone; cd gone; rmdir ../gone; zab server "$CFG"`, 1, 'ENOENT'],
])('%s exits with %d and one line about %s', (script, status, cause) => {
  const result = runScript(script)
  expect(result.stderr.trimEnd().split('\n')).toEqual([expect.stringContaining(cause)])
  expect(result.status).toBe(status)
})

it.each([
  [`${CLOSED_PIPE}; zab museum >&4`, 0],
  [`${CLOSED_PIPE}; zab check "$VIOLATION" >&4`, 1],
  [`${CLOSED_PIPE}; zab museum nonsense 2>&4`, 2],
])('%s keeps its exit code %d, and prints nothing', (script, status) => {
  expect(runScript(script)).toMatchObject({ status, stderr: '' })
})
