/**
 * Import rules, checked by `npm run lint`. A layer may import only lower layers. Each rule's `comment` is its error
 * message. imports.mjs also checks for cycles between folders.
 */

const LAYERS = '^(src|spec|model|proofs|simulation|oracle|tools|test)/'

/** The top layer, and the tests above it. */
const TOP = '^(tools|test)/'

/** Builds a rule that lets `from` import only itself and `folders`. Paths are regular expressions. */
const only = (name, from, folders, comment) => ({
  name,
  severity: 'error',
  comment,
  from: { path: from },
  to: { path: LAYERS, pathNot: [from, ...folders] },
})

/** The parts of the oracle that start processes or read files. */
const RUNNERS = '^oracle/runners/'

/** The parts of `zab/testing` that use sockets, detect real I/O or busy loops, stop processes or catch uncaught errors. */
const TESTING_EDGE =
  '^simulation/testing/(brake|bridge|escapes|process|process-hooks|process-listeners|simulated-connect|uncaught)\\.ts$'

/** The simulated host, which runs src/shell. */
const SIMULATED_HOST = '^simulation/host/'

/** The fuzzer's use of the recipes that outlive a session. */
const SERVICES = '^simulation/host/clients/recipes/services\\.ts$'

/** The simulated clock, which replaces Node's timers. */
const SIMULATED_TIME = '^simulation/host/system/(simulated-time\\.ts$|time/)'

/** The folders of src that have side effects. All others are pure. */
const EFFECTFUL = '^src/(host|storage|transport|shell|operator|launcher|client/(shell|node))/'

/** Of those, only the folders named `node` reach the operating system. */
const NODE = '^src/(host|storage|transport|shell|operator|launcher|client)/node/'

/** The pure layers below the tree. Every higher layer of src may import them. */
const BASE = '^src/(core|text|collections|addresses|membership)/'

/** The pure layers of the server. */
const PURE_SERVER = [BASE, '^src/(service|server|wire|configuration|admin)/']

/** The folders that are pure, except for EFFECTFUL, RUNNERS, TESTING_EDGE and SIMULATED_HOST. */
const PURE = '^(src|spec|model|simulation|oracle)/'

/** The modules that generate values with fast-check. */
const GENERATORS = '^(simulation/(schedules|testing)/|oracle/api/programs\\.ts$)'

/** Packages that pure code may import. They do no I/O, and they also run in a browser. */
const PURE_PACKAGES = [
  '@exodus/bytes',
  '@noble/hashes',
  'adler-32',
  'asn1js',
  'crc-32',
  'dot-properties',
  'fp-ts',
  'io-ts',
  'ipaddr.js',
  'leven',
  'sorted-btree',
  'tinyqueue',
].map((name) => `node_modules/${name}/`)

/** The other packages that shipped code may import. tools/build puts most of them into the package. */
const SHELL_PACKAGES = [
  '@peculiar/asn1-schema',
  '@peculiar/x509',
  'commander',
  'fast-check',
  'hysnappy',
  'marked',
  'pino',
  'pkijs',
  'pure-rand',
  'reflect-metadata',
].map((name) => `node_modules/${name}/`)

module.exports = {
  forbidden: [
    only('core-is-self-contained', '^src/core/', [], 'src/core defines ZAB and may import only itself and fp-ts.'),
    only('text-is-self-contained', '^src/text/', [], 'src/text may import only itself.'),
    only('collections-are-self-contained', '^src/collections/', [], 'src/collections may import only itself.'),
    only('addresses-on-text', '^src/addresses/', ['^src/text/'], 'src/addresses may import src/text only.'),
    only(
      'membership-on-addresses',
      '^src/membership/',
      ['^src/(core|text|addresses)/'],
      'src/membership may import src/core, src/text and src/addresses only.',
    ),
    only('service-on-core', '^src/service/', [BASE], 'src/service may import the folders in BASE only.'),
    only(
      'server-on-core-and-service',
      '^src/server/',
      [BASE, '^src/service/'],
      'src/server may import src/service and the folders in BASE only.',
    ),
    only(
      'wire-on-values',
      '^src/wire/',
      [BASE, '^src/(service|server)/'],
      'src/wire may import src/service, src/server and the folders in BASE only.',
    ),
    only(
      'client-on-wire',
      '^src/client/(?!shell/|node/)',
      [BASE, '^src/(service|wire)/'],
      'The pure part of src/client may import src/service, src/wire and the folders in BASE only.',
    ),
    only(
      'configuration-on-wire',
      '^src/configuration/',
      [BASE, '^src/(service|server|wire)/'],
      'src/configuration may import src/service, src/server, src/wire and the folders in BASE only.',
    ),
    only(
      'admin-on-configuration',
      '^src/admin/',
      [BASE, '^src/(service|server|wire|configuration)/'],
      'src/admin may import src/service, src/server, src/wire, src/configuration and the folders in BASE only.',
    ),
    only('host-on-pure-code', '^src/host/', PURE_SERVER, 'src/host may import only the pure layers of the server.'),
    ...['storage', 'transport'].map((library) =>
      only(
        `${library}-on-host`,
        `^src/${library}/`,
        [...PURE_SERVER, '^src/host/'],
        `src/${library} may import src/host and the pure layers of the server. src/shell connects it to the rest.`,
      ),
    ),
    only(
      'client-without-the-server',
      '^src/client/',
      [...PURE_SERVER, '^src/(host|transport)/'],
      'src/client may not import src/storage or src/shell.',
    ),
    only(
      'operator-without-the-shell',
      '^src/operator/',
      [...PURE_SERVER, '^src/(host|storage|transport|client)/'],
      'src/operator may not import src/shell. It meets a server only through its ports and its files.',
    ),
    {
      name: 'launcher-is-the-top',
      severity: 'error',
      comment: 'src/launcher starts servers as processes. The rest of src may not import it.',
      from: { path: '^src/(?!launcher/)' },
      to: { path: '^src/launcher/' },
    },
    only('src-imports-src', '^src/', ['^src/'], 'src is the deployed code and may not import other top-level folders.'),
    {
      name: 'spec-stands-alone',
      severity: 'error',
      comment:
        'spec must not share a bug with the core, so it may run only zxid.ts and sequence.ts. Use `import type`.',
      from: { path: '^spec/' },
      to: { path: '^src/', pathNot: '^src/core/(sequence|zxid)\\.ts$', dependencyTypesNot: ['type-only'] },
    },
    only('spec-below-all', '^spec/', ['^src/core/'], 'spec may import src/core only.'),
    only(
      'model-on-pure-code',
      '^model/',
      [BASE, '^src/service/'],
      'model may import src/service and the folders in BASE only. Code that runs servers belongs in simulation.',
    ),
    only(
      'proofs-on-pure-code',
      '^proofs/',
      ['^src/(core|service)/'],
      'proofs may import src/core and src/service only. Code that runs servers belongs in simulation.',
    ),
    only(
      'simulation-below-oracle',
      '^simulation/',
      ['^(src|spec|model|proofs)/'],
      'simulation may import proofs, model, spec and src, not oracle or tools.',
    ),
    {
      name: 'world-without-checkers',
      severity: 'error',
      comment: 'simulation/world may not import a checker, even indirectly. Add it to simulation/checks/table.ts.',
      from: { path: '^simulation/world/' },
      to: {
        path: ['^simulation/(checks|refinement)/', '^model/consistency/', '^(spec|proofs)/'],
        // The format in which clients record their calls, and functions on lists.
        pathNot: '^model/consistency/(history/history|lists)\\.ts$',
        reachable: true,
      },
    },
    {
      name: 'world-without-bytes',
      severity: 'error',
      comment: 'simulation/world passes values. Test a codec in test/wire, or on whole servers in simulation/host.',
      from: { path: '^simulation/world/' },
      // The server's limits depend on the size of an encoded transaction.
      to: { path: '^src/wire/', pathNot: '^src/wire/transaction\\.ts$' },
    },
    {
      name: 'search-is-generic',
      severity: 'error',
      comment: "The explorer's search works on any model, so it may import only fp-ts.",
      from: { path: '^simulation/exploration/search\\.ts$' },
      to: { pathNot: 'node_modules/fp-ts/' },
    },
    only(
      'schedules-without-bytes',
      '^simulation/(schedules|fuzzing|reports)/',
      ['^(spec|model|proofs|simulation)/', BASE, '^src/(service|server|configuration)/'],
      'Schedules and reports describe runs, so from src they may import only service, server, configuration and BASE.',
    ),
    {
      name: 'testing-on-simulation',
      severity: 'error',
      comment: 'zab/testing uses the rest of simulation, not the other way round. Move the shared code out of it.',
      from: { path: '^simulation/(?!testing/)' },
      to: { path: '^simulation/testing/' },
    },
    {
      name: 'testing-without-the-shell',
      severity: 'error',
      comment: 'zab/testing runs the pure server. From simulation/host, it may import only the clock and TCP.',
      from: { path: '^simulation/testing/' },
      to: { path: EFFECTFUL, reachable: true },
    },
    only(
      'oracle-below-tools',
      '^oracle/',
      ['^(src|spec|model|proofs|simulation)/'],
      'oracle may import simulation, proofs, model, spec and src, not tools.',
    ),
    {
      name: 'shell-is-the-edge',
      severity: 'error',
      comment:
        'This folder has side effects. Only the top layer, oracle/runners, simulation/host and tests may import it.',
      from: { pathNot: [EFFECTFUL, TOP, RUNNERS, SIMULATED_HOST] },
      to: { path: EFFECTFUL },
    },
    {
      name: 'node-host-is-injected',
      severity: 'error',
      comment: 'This code must also run on the simulated host. Take a Host as an argument instead.',
      from: { path: [EFFECTFUL, SIMULATED_HOST], pathNot: [NODE, SERVICES] },
      to: { path: NODE },
    },
    {
      name: 'services-on-simulated-time',
      severity: 'error',
      comment:
        'Of the code for Node, only register and runInSessions run here, because they use nothing but its clock.',
      from: { path: SERVICES },
      to: { path: NODE, pathNot: '^src/client/node/(registration|sessions)\\.ts$' },
    },
    {
      name: 'shell-without-the-system',
      severity: 'error',
      comment: 'In src, only folders named node may reach the operating system. Use the Host.',
      from: { path: EFFECTFUL, pathNot: NODE },
      to: { dependencyTypes: ['core'], pathNot: '^(node:)?(events|path|stream)$' },
    },
    {
      name: 'simulated-host-without-the-system',
      severity: 'error',
      comment:
        'Except for its clock, simulation/host may import only node:path, node:stream and node:zlib, which reach no operating system.',
      from: { path: SIMULATED_HOST, pathNot: SIMULATED_TIME },
      to: { dependencyTypes: ['core'], pathNot: '^(node:)?(path|stream|zlib)$' },
    },
    {
      name: 'cli-is-the-top',
      severity: 'error',
      comment: 'Only the benchmark, tools/scripts and tests may import tools/cli.',
      from: { pathNot: '^(tools/(bench|cli|scripts)|test)/' },
      to: { path: '^tools/cli/' },
    },
    {
      name: 'tests-are-leaves',
      severity: 'error',
      comment: 'Production code may not import test code.',
      from: { pathNot: '^test/' },
      to: { path: '^test/' },
    },
    {
      name: 'pure-code-without-node',
      severity: 'error',
      comment: 'This folder is pure. Move code that needs a Node.js module to a folder named node.',
      from: { path: PURE, pathNot: [EFFECTFUL, RUNNERS, TESTING_EDGE, SIMULATED_HOST] },
      to: { dependencyTypes: ['core'] },
    },
    {
      name: 'pure-code-with-pure-packages',
      severity: 'error',
      comment: 'This folder may import only the packages in PURE_PACKAGES.',
      from: { path: PURE, pathNot: [NODE, GENERATORS] },
      to: { path: 'node_modules/', pathNot: PURE_PACKAGES },
    },
    {
      name: 'core-with-fp-ts-only',
      severity: 'error',
      comment: 'The only package that the core may use is fp-ts.',
      from: { path: '^(src/core|spec)/' },
      to: { path: 'node_modules/', pathNot: 'node_modules/fp-ts/' },
    },
    {
      name: 'fast-check-for-schedules',
      severity: 'error',
      comment:
        'Generators may import only fast-check, its source of random numbers, and the packages in PURE_PACKAGES.',
      from: { path: GENERATORS },
      to: { path: 'node_modules/', pathNot: [...PURE_PACKAGES, 'node_modules/(fast-check|pure-rand)/'] },
    },
    {
      name: 'testing-with-the-users-fast-check',
      severity: 'error',
      comment: "zab/testing must use the caller's copy of fast-check. Use `import type`.",
      from: { path: '^simulation/testing/' },
      to: { path: 'node_modules/fast-check/', dependencyTypesNot: ['type-only'] },
    },
    {
      name: 'no-development-packages-at-run-time',
      severity: 'error',
      comment: 'Shipped code may import only the packages in PURE_PACKAGES and SHELL_PACKAGES.',
      // The explainer page has its own bundle, and the build and the scripts are not shipped.
      from: { path: '^(src|oracle|tools)/', pathNot: '^tools/(build|explainer/page|scripts)/' },
      to: { path: 'node_modules/', pathNot: [...PURE_PACKAGES, ...SHELL_PACKAGES], dependencyTypesNot: ['type-only'] },
    },
    {
      name: 'no-cycles',
      severity: 'error',
      comment: 'These modules form an import cycle, so they cannot be loaded or tested separately.',
      from: {},
      to: { circular: true, viaOnly: { dependencyTypesNot: ['type-only'] } },
    },
    {
      name: 'no-type-cycles',
      severity: 'error',
      comment: 'These modules form a cycle through a type import. Move the type to break the cycle.',
      from: {},
      to: { circular: true, via: { dependencyTypes: ['type-only'] } },
    },
    {
      name: 'no-unresolvable',
      severity: 'error',
      comment: 'Cannot resolve this module. Relative imports must end in .js.',
      from: {},
      to: { couldNotResolve: true },
    },
  ],
  options: {
    doNotFollow: { path: 'node_modules' },
    // The site is a separate package.
    exclude: { path: '^tools/scripts/site/' },
    // Type-only imports also count as dependencies.
    tsPreCompilationDeps: true,
    tsConfig: { fileName: 'tsconfig.json' },
    enhancedResolveOptions: { exportsFields: ['exports'], conditionNames: ['import', 'node', 'default', 'types'] },
  },
}
