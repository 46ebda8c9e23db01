/**
 * Bundles the server into one file, which halves startup time. Names and line breaks are kept for readable stack
 * traces.
 * The bundle is one function that tools/cli/serve.bundled.ts calls, because V8 exposes a code cache for scripts but not for
 * ES modules. The unbundled entry point remains as `serve.modules.js`, for tests that replace a module.
 */

/**
 * Resolves fp-ts and io-ts to their ES module builds. This shrinks the bundle by a seventh and avoids a getter call on
 * each use of a CommonJS export.
 */
const esModules = {
  name: 'es-modules',
  resolveId(source, importer) {
    const [, name, file = 'index.js'] = /^(fp-ts|io-ts)(?:\/lib\/(.+))?$/.exec(source) ?? []
    return name === undefined ? null : this.resolve(`${name}/es6/${file}`, importer)
  },
}

export default {
  input: 'dist/tools/cli/serve.modules.js',
  platform: 'node',
  logLevel: 'warn',
  // Most servers never need these packages, so they are loaded from node_modules on demand.
  external: ['asn1js', 'hysnappy', 'pkijs'],
  plugins: [esModules],
  output: {
    file: 'dist/tools/cli/serve.bundle.cjs',
    format: 'cjs',
    // A vm.Script cannot call import(), so use require(), which also loads ES modules.
    dynamicImportInCjs: false,
    charset: 'ascii',
    postBanner: '(function (require, exports) { "use strict";',
    postFooter: '})',
    comments: false,
    minify: { mangle: false, compress: true, codegen: { removeWhitespace: false } },
  },
}
