/**
 * Calls every string parser with 128 KiB of worst-case input. A quadratic algorithm would exceed the test timeout. The
 * test scans the sources for exported functions that take only strings, so it covers new ones automatically.
 */
import { X509Certificate } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { rootCertificates } from 'node:tls'
import { fileURLToPath, pathToFileURL } from 'node:url'
import ts from 'typescript'
import { describe, expect, it } from 'vitest'
import type { Configuration } from '../../src/core/configuration.js'
import { ZERO } from '../../src/core/zxid.js'
import { parseEnsemble } from '../../src/membership/ensemble-keys.js'
import { parseServerLine } from '../../src/membership/server-line.js'
import { decodeConfiguration } from '../../src/service/configuration-node.js'
import { empty } from '../../src/service/database.js'
import { proposedConfiguration } from '../../src/service/reconfigure.js'
import type { ReconfigRequest } from '../../src/service/request.js'
import { parseDecimal } from '../../src/text/whole-number.js'
import { parse, parseForInspection } from '../../src/configuration/zoo-cfg.js'
import { isValidForHost } from '../../src/transport/node/tls/names.js'
import { draftOf, find, remove } from '../../src/service/tree.js'
import { decodeHandshake, decodeNotification } from '../../src/wire/election.js'
import { decodeEpoch } from '../../src/wire/number-file.js'
import { Writer } from '../../src/wire/jute.js'
import { isWhitelisted } from '../../src/admin/commands.js'
import { parsePropertiesFile } from '../../src/configuration/properties-file.js'
import { isForeignLearner } from '../../src/server/peers/identity.js'
import { initial } from '../../src/server/server.js'
import { parseServerSpecs } from '../../src/operator/folders/server-specs.js'
import { isIdOf } from '../../src/operator/restore/ensemble-id.js'
import { parseTypedAddress } from '../../src/addresses/typed-address.js'
import { QUOTA_PATH } from '../../src/service/path.js'
import { isHiddenUsage, isLimitOfHiddenUsage, LIMITS, STATS } from '../../src/service/quota.js'
import { configOf } from '../server/ensemble.js'
import { sampled } from '../support/campaign.js'

const LENGTH = 1 << 17

const root = fileURLToPath(new URL('../..', import.meta.url))

/** Fragments whose repetition can make a regular expression backtrack. */
const UNITS = [
  ...[':', '%', '/', '.', '\\', ' ', '\t', '\n', '\r', '\0', '0', '1', 'a', 'f', '=', ';', '[', ']', '-', '+', ','],
  ...['|', '"', "'", '#', '!', '\u00e9', '\ud800', '\u0661', '::', ':1', '1.', '/.', '/..', '\\u', '\\\n', '[a', ' \n'],
  ...[
    'a=',
    'server.1=',
    'server.1=a:1:1\n',
    'server.1=a:1:1;1,',
    'version=',
    '\nversion=1',
    '1:',
    'group.1=1:',
    '[::]:',
  ],
]

const repeated = (unit: string): string => unit.repeat(Math.ceil(LENGTH / unit.length)).slice(0, LENGTH)

/** Each input has a prefix or suffix that makes a match fail late. */
const texts: readonly string[] = UNITS.flatMap((unit) => {
  const text = repeated(unit)
  return [`${text}x`, `server.1=${text}!`, `1.2.3.4/${text}`]
})

interface ExportedFunction {
  readonly file: string
  readonly name: string
  /** The source text of each parameter type. */
  readonly types: readonly string[]
  /** Asynchronous functions are skipped because they have side effects. */
  readonly isAsynchronous: boolean
}

const isAsynchronous = ({ modifiers, type }: ts.ArrowFunction): boolean =>
  modifiers?.some(({ kind }) => kind === ts.SyntaxKind.AsyncKeyword) === true ||
  type?.getText().startsWith('Promise<') === true

const exportedFunctions = (
  file: string,
  code = readFileSync(path.join(root, file), 'utf8'),
): readonly ExportedFunction[] => {
  const source = ts.createSourceFile(file, code, ts.ScriptTarget.Latest, true)
  return source.statements.flatMap((statement) =>
    ts.isVariableStatement(statement) &&
    statement.modifiers?.some(({ kind }) => kind === ts.SyntaxKind.ExportKeyword) === true
      ? statement.declarationList.declarations.flatMap(({ name, initializer }) =>
          initializer !== undefined && ts.isArrowFunction(initializer)
            ? [
                {
                  file,
                  name: name.getText(),
                  types: initializer.parameters.map(({ type }) => type?.getText() ?? ''),
                  isAsynchronous: isAsynchronous(initializer),
                },
              ]
            : [],
        )
      : [],
  )
}

/** The functions of a server. The client's own parsers have their tests in test/client. */
const functions = readdirSync(path.join(root, 'src'), { recursive: true, encoding: 'utf8' })
  .filter((name) => name.endsWith('.ts') && !name.startsWith('client/'))
  .flatMap((name) => exportedFunctions(path.join('src', name)))

const isText = (type: string): boolean => /^string(?: \| (?:null|undefined))*$/.test(type)

const stringFunctions = functions.filter(
  ({ types, isAsynchronous: isAsync }) => !isAsync && types.length > 0 && types.every(isText),
)

const nameOf = ({ file, name }: ExportedFunction): string => `${file} ${name}`

// Functions with non-string parameters are listed explicitly in `others`.

const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text)

const framed = (write: (writer: Writer) => void): Uint8Array => {
  const writer = new Writer()
  write(writer)
  return writer.written()
}

const SERVER_CONFIG = configOf({ participants: 3 }, 1)

const EMPTY_CONFIGURATION: Configuration = { version: ZERO, members: [], quorums: { kind: 'Majority', voters: [] } }

const proposal = (wanted: Partial<ReconfigRequest>): unknown =>
  proposedConfiguration(
    EMPTY_CONFIGURATION,
    { op: 'reconfig', joining: null, leaving: null, newMembers: null, fromConfig: ZERO, ...wanted },
    ZERO,
  )

/** Parses the whole text as a number, with the largest possible limit. */
const decimal = (text: string): unknown => parseDecimal(text, 0, text.length, Number.MAX_SAFE_INTEGER)

const others: readonly (readonly [string, (text: string) => unknown])[] = [
  ['parseServerLine', (text) => parseServerLine(1, text)],
  ['parseEnsemble', (text) => parseEnsemble([{ key: 'server.1', value: text, line: 1 }], ZERO, 'file')],
  ['parseEnsemble, keys', (text) => parseEnsemble([{ key: text, value: '1', line: 1 }], ZERO, 'file')],
  ['parseEnsemble, groups', (text) => parseEnsemble([{ key: 'group.1', value: text, line: 1 }], ZERO, 'file')],
  ['decodeConfiguration', (text) => decodeConfiguration(bytesOf(text))],
  ['proposedConfiguration, joining', (text) => proposal({ joining: text })],
  ['proposedConfiguration, leaving', (text) => proposal({ leaving: text })],
  ['proposedConfiguration, new members', (text) => proposal({ newMembers: text })],
  ['parseDecimal', decimal],
  ['parse', (text) => parse(text, 'zoo.cfg')],
  ['parse, a dynamic file', (text) => parse('dynamicConfigFile=a', 'zoo.cfg', { path: 'a', text })],
  ['parse, Java options', (text) => parse('', 'zoo.cfg', undefined, { JVMFLAGS: text, JAVA_TOOL_OPTIONS: text })],
  ['parseForInspection', (text) => parseForInspection(text, 'zoo.cfg')],
  ['parsePropertiesFile', (text) => parsePropertiesFile(text, 'file')],
  ['parseServerSpecs', (text) => parseServerSpecs(text)],
  ['isIdOf', (text) => isIdOf(text, { database: empty, zxid: ZERO }, EMPTY_CONFIGURATION)],
  ['parseTypedAddress', (text) => parseTypedAddress(text, 3, 'host:port')],
  ['isWhitelisted', (text) => isWhitelisted([text], text)],
  ['isHiddenUsage', (text) => isHiddenUsage(empty.tree, `${QUOTA_PATH}/${text}/${STATS}`, [])],
  ['isLimitOfHiddenUsage', (text) => isLimitOfHiddenUsage(empty.tree, `${QUOTA_PATH}/${text}/${LIMITS}`, [])],
  ['isForeignLearner', (text) => isForeignLearner(SERVER_CONFIG, initial(SERVER_CONFIG), 2, text)],
  ['decodeEpoch', (text) => decodeEpoch(bytesOf(text))],
  ['isValidForHost', (text) => isValidForHost(new X509Certificate(rootCertificates[0] ?? ''), text)],
  ['find', (text) => find(empty.tree, text)],
  ['remove', (text) => remove(draftOf(empty.tree), text)],
  [
    'decodeHandshake',
    (text) =>
      decodeHandshake(
        framed((writer) => {
          writer.long(-65535n)
          writer.long(1n)
          writer.string(text.slice(0, 2048))
        }),
      ),
  ],
  [
    'decodeNotification',
    (text) =>
      decodeNotification(
        framed((writer) => {
          writer.int(0)
          for (let each = 0; each < 4; each++) writer.long(1n)
          writer.int(2)
          writer.string(text)
        }),
      ),
  ],
]

describe('128 KiB of repetitive input', () => {
  it.each(stringFunctions.map((each) => [nameOf(each), each] as const))(
    'is processed within the timeout by %s',
    async (_, { file, name, types }) => {
      const module = (await import(pathToFileURL(path.join(root, file)).href)) as Readonly<Record<string, unknown>>
      const subject = module[name]
      if (typeof subject !== 'function') throw new Error(`${file} does not export ${name}`)
      for (const text of sampled(8, texts))
        for (const [position] of types.entries()) {
          // Any return value is acceptable, but the function must not throw.
          const args = types.map((__, index) => (index === position ? text : '10.0.0.0/8'))
          expect(() => void Reflect.apply(subject, undefined, args)).not.toThrow()
        }
    },
  )

  it.each(others)('is processed within the timeout by %s', (_, read) => {
    for (const text of sampled(8, texts)) expect(() => void read(text)).not.toThrow()
  })
})

describe('the scan of the source code for string parsers', () => {
  it('finds the known string parsers', () => {
    const names = stringFunctions.map(({ name }) => name)
    expect(names).toEqual(expect.arrayContaining(['parseProperties', 'isRange', 'versionOf', 'decodeMyId', 'isValid']))
  })

  it('finds a newly added function', () => {
    const source =
      'const own = (text: string) => 1\nexport const parseNew = (text: string, base: number): number => base\n'
    expect(exportedFunctions('new.ts', source)).toEqual([
      { file: 'new.ts', name: 'parseNew', types: ['string', 'number'], isAsynchronous: false },
    ])
    expect(exportedFunctions('new.ts', 'export const open = async (file: string) => 1\n')).toEqual([
      { file: 'new.ts', name: 'open', types: ['string'], isAsynchronous: true },
    ])
  })

  it('covers every string function whose name starts with parse, decode or is', () => {
    const tried = new Set([...stringFunctions.map(({ name }) => name), ...others.map(([name]) => name)])
    const missed = functions.filter(
      ({ name, types }) => /^(?:parse|decode|is[A-Z])/.test(name) && types.some(isText) && !tried.has(name),
    )
    expect(missed.map(nameOf)).toEqual([])
  })
})
