// Checks a recorded client history, and then a copy in which a read returns data that no client wrote.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { checkHistory, renderText } from 'zab/oracle'

const recorded = readFileSync(new URL('history.ndjson', import.meta.url), 'utf8')
assert.equal(checkHistory(recorded.split('\n')).kind, 'Consistent')

const altered = recorded.replace('"result":{"data":"new"}', '"result":{"data":"other"}')
const verdict = checkHistory(altered.split('\n'), 'altered.ndjson')
console.log(renderText([{ subject: 'the altered history', verdict }]))
assert.equal(verdict.kind, 'Violation')
