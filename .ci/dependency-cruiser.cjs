/**
 * Import rules: layers look down only. `npm run lint` checks it. Each comment is what an engineer reads when the
 * rule bites, so it says where the import belongs instead. Circles of rooms are looked for by imports.mjs.
 */

const LAYERS = '^(src|spec|model|proofs|oracle|cli|test)/'

/** Only these may be imported; `folders` are regular expressions of paths. */
const only = (name, from, folders, comment) => ({
  name,
  severity: 'error',
  comment,
  from: { path: from },
  to: { path: LAYERS, pathNot: [from, ...folders] },
})

/** The parts of the oracle that start processes or read files. */
const RUNNERS = '^oracle/runners/'

const PURE = '^(src/(core|service|server|wire|client)|spec|model|oracle)/'

/** Packages that pure code may import. They do no I/O, and they also run in a browser. */
const PURE_PACKAGES = [
  '@noble/hashes',
  '@scure/base',
  'adler-32',
  'asn1js',
  'crc-32',
  'dot-properties',
  'fp-ts',
  'io-ts',
  'ipaddr.js',
  'sorted-btree',
  'tinyqueue',
].map((name) => `node_modules/${name}/`)

module.exports = {
  forbidden: [
    only('core-is-alone', '^src/core/', [], 'src/core imports only itself and fp-ts: it is the definition of ZAB.'),
    only('service-on-core', '^src/service/', ['^src/core/'], 'src/service may import src/core only.'),
    only(
      'server-on-core-and-service',
      '^src/server/',
      ['^src/(core|service)/'],
      'src/server may import src/core and src/service only.',
    ),
    only(
      'wire-on-values',
      '^src/wire/',
      ['^src/(core|service|server)/'],
      'src/wire turns values into bytes and back: it may import src/core, src/service and src/server only.',
    ),
    only(
      'client-on-wire',
      '^src/client/',
      ['^src/(core|service|wire)/'],
      'src/client may import src/core, src/service and src/wire only.',
    ),
    only('src-imports-src', '^src/', ['^src/'], 'src is what is deployed: it imports nothing outside itself.'),
    {
      name: 'spec-stands-alone',
      severity: 'error',
      comment: 'spec states what ZAB is a second time, so it may share types with src, never code. Use `import type`.',
      from: { path: '^spec/' },
      to: { path: '^src/', dependencyTypesNot: ['type-only'] },
    },
    only('spec-below-all', '^spec/', ['^src/'], 'spec may import nothing but types of src.'),
    only(
      'model-on-pure-code',
      '^model/(?!simulator/|testing/)',
      ['^model/', '^src/(core|service|server)/', '^spec/'],
      'model may import src/core, src/service, src/server and spec; only model/simulator and model/testing may use src/wire and src/client too.',
    ),
    only(
      'simulator-on-pure-code',
      '^model/(simulator|testing)/',
      ['^model/', '^src/(core|service|server|wire|client)/', '^spec/'],
      'model/simulator and model/testing may import the pure rooms of src, spec and the rest of model.',
    ),
    only(
      'proofs-on-pure-code',
      '^proofs/',
      ['^src/(core|service|server|wire|client)/', '^spec/', '^model/'],
      'proofs may import model, spec and the pure rooms of src.',
    ),
    {
      name: 'engine-knows-no-system',
      severity: 'error',
      comment:
        'proofs/exploration/engine searches any system, so it imports itself and fp-ts only. What knows ZAB belongs into system/ or reductions/ beside it.',
      from: { path: '^proofs/exploration/engine/' },
      to: { pathNot: ['^proofs/exploration/engine/', 'node_modules/fp-ts/'] },
    },
    only(
      'oracle-below-cli',
      '^oracle/',
      ['^src/', '^spec/', '^model/', '^proofs/'],
      'oracle may import proofs, model, spec and src, not cli.',
    ),
    {
      name: 'shell-is-the-edge',
      severity: 'error',
      comment:
        'Nothing imports src/shell but cli, the runners of the oracle, and tests: side effects stay at the edge.',
      from: { pathNot: ['^(src/shell|cli|test)/', RUNNERS] },
      to: { path: '^src/shell/' },
    },
    {
      name: 'cli-is-the-top',
      severity: 'error',
      comment: 'Nothing imports cli but tests.',
      from: { pathNot: '^(cli|test)/' },
      to: { path: '^cli/' },
    },
    {
      name: 'tests-are-leaves',
      severity: 'error',
      comment: 'Nothing imports tests.',
      from: { pathNot: '^test/' },
      to: { path: '^test/' },
    },
    {
      name: 'pure-code-without-node',
      severity: 'error',
      comment: 'This folder is pure: what needs a module of Node belongs to src/shell.',
      from: { path: PURE, pathNot: RUNNERS },
      to: { dependencyTypes: ['core'] },
    },
    {
      name: 'pure-code-with-pure-packages',
      severity: 'error',
      comment: 'Pure code may import only the packages in PURE_PACKAGES.',
      from: { path: PURE, pathNot: '^model/testing/' },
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
      name: 'testing-is-handed-fast-check',
      severity: 'error',
      comment:
        'model/testing is pure code: of fast-check it may use types only (`import type`), its caller hands it in.',
      from: { path: '^model/testing/' },
      to: { path: 'node_modules/', pathNot: PURE_PACKAGES, dependencyTypesNot: ['type-only'] },
    },
    {
      name: 'no-development-packages-at-run-time',
      severity: 'error',
      comment: 'This package is a devDependency: what is deployed cannot have it. (Proving is done in a checkout.)',
      // The page of the explainer is bundled with all that it runs.
      from: { path: '^(src|cli|oracle)/', pathNot: '^cli/(prove/z3\\.ts$|explain/page/)' },
      to: { dependencyTypes: ['npm-dev', 'npm-no-pkg'], dependencyTypesNot: ['type-only'] },
    },
    {
      name: 'no-circles',
      severity: 'error',
      comment: 'These modules import each other in a circle: none can be read, loaded or tested before the others.',
      from: {},
      to: { circular: true, viaOnly: { dependencyTypesNot: ['type-only'] } },
    },
    {
      name: 'no-type-circles',
      severity: 'error',
      comment: 'Types refer to each other in a circle. It loads, but one of them is in the wrong file.',
      from: {},
      to: { circular: true, via: { dependencyTypes: ['type-only'] } },
    },
    {
      name: 'no-unresolvable',
      severity: 'error',
      comment: 'There is no such module (relative imports end in .js).',
      from: {},
      to: { couldNotResolve: true },
    },
  ],
  options: {
    doNotFollow: { path: 'node_modules' },
    // Type-only imports count: a type is a dependency of the reader.
    tsPreCompilationDeps: true,
    tsConfig: { fileName: 'tsconfig.json' },
    enhancedResolveOptions: { exportsFields: ['exports'], conditionNames: ['import', 'node', 'default', 'types'] },
  },
}
