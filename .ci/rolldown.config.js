/**
 * One file for a server: it starts in half the time. Names and lines stay, so that a stack trace can be read. It is one function,
 * which cli/serve.bundled.ts calls: V8 lets the compiled code of a script be kept, not that of an ES module. What `serve.js` was
 * before stays beside it as `serve.modules.js`, for tests that exchange one of the modules.
 */

/**
 * fp-ts and io-ts as ES modules: the file is a seventh smaller, and no name of theirs is read through a getter at every use, as one is
 * that comes from a CommonJS module.
 */
const esModules = {
  name: 'es-modules',
  resolveId(source, importer) {
    const [, name, file = 'index.js'] = /^(fp-ts|io-ts)(?:\/lib\/(.+))?$/.exec(source) ?? []
    return name === undefined ? null : this.resolve(`${name}/es6/${file}`, importer)
  },
}

export default {
  input: 'dist/cli/serve.modules.js',
  platform: 'node',
  logLevel: 'warn',
  // Most servers never need these packages, so they are loaded from node_modules on demand.
  external: ['asn1js', 'hysnappy', 'pkijs'],
  plugins: [esModules],
  output: {
    file: 'dist/cli/serve.bundle.cjs',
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
