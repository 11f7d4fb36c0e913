// esbuild plugins that keep a process from loading large packages that it does not use.
import { readFile } from 'node:fs/promises'
import type { Plugin } from 'esbuild'

/**
 * Loads two modules with `require`. A static import of ONNX Runtime (20 MB) would be hoisted and run in every process.
 * One of node:http would read all its exports, and `WebSocket` among them loads the whole implementation of fetch.
 */
export const requireOnUse: Plugin = {
  name: 'require-on-use',
  setup: (builder) => {
    builder.onResolve({ filter: /^(onnxruntime-node|node:http)$/ }, ({ path, namespace }) =>
      namespace === 'lazy' ? { path, external: true } : { path, namespace: 'lazy' },
    )
    builder.onLoad({ filter: /^/, namespace: 'lazy' }, ({ path }) => ({
      contents: `module.exports = require(${JSON.stringify(path)})`,
    }))
  },
}

/**
 * The generated protocol code creates a gRPC client class for each service. Unless those calls are marked as pure, an
 * import of one enum keeps gRPC and the codecs of all messages.
 */
export const dropUnusedGrpc: Plugin = {
  name: 'drop-unused-grpc',
  setup: (builder) => {
    builder.onLoad({ filter: /\/wire\/generated\/[^/]+\.ts$/ }, async ({ path }) => ({
      contents: (await readFile(path, 'utf8')).replaceAll(
        'makeGenericClientConstructor(',
        '/* @__PURE__ */ $&',
      ),
      loader: 'ts',
    }))
    // esbuild keeps the flag of whichever import it resolves first, so reproducible bundles need it on every import.
    builder.onResolve({ filter: /^@grpc\/grpc-js$/ }, async ({ path, kind, resolveDir, pluginData }) => {
      if (pluginData === 'nested') return undefined
      return {
        ...(await builder.resolve(path, { kind, resolveDir, pluginData: 'nested' })),
        sideEffects: false,
      }
    })
  },
}

const NO_CLIENTS = `
  function refuse() { throw new Error('the API clients of @kubernetes/client-node are not bundled') }
  export { refuse as Agent, refuse as ProxyAgent, refuse as createConfiguration, refuse as ServerConfiguration }`

/**
 * Tributary has its own Kubernetes client and uses only the package's KubeConfig. That class imports undici and all
 * generated clients, 1.5 MB, for methods that only those clients need.
 */
export const dropKubernetesClients: Plugin = {
  name: 'drop-kubernetes-clients',
  setup: (builder) => {
    builder.onResolve({ filter: /^(undici|\.\/gen\/index\.js)$/ }, ({ importer }) =>
      importer.endsWith('/@kubernetes/client-node/dist/config.js')
        ? { path: 'clients', namespace: 'dropped' }
        : undefined,
    )
    builder.onLoad({ filter: /^/, namespace: 'dropped' }, () => ({ contents: NO_CLIENTS }))
  },
}

const ASCII_FIRST = `export default (text) => /[^ -~]/.test(text) ? require('string-width').default(text) : text.length`

/**
 * string-width spends about 70 ms on Unicode tables when it loads, and most tables of the CLI are plain ASCII. It is
 * therefore initialized for the first other cell.
 */
export const deferStringWidth: Plugin = {
  name: 'defer-string-width',
  setup: (builder) => {
    builder.onResolve({ filter: /^string-width$/ }, ({ path, importer, resolveDir }) =>
      importer.endsWith('/util/text/columns.ts')
        ? { path, namespace: 'deferred', pluginData: resolveDir }
        : undefined,
    )
    builder.onLoad({ filter: /^/, namespace: 'deferred' }, ({ pluginData }) => ({
      contents: ASCII_FIRST,
      resolveDir: pluginData as string,
    }))
    // V8 builds the character sets of a regular expression literal when it parses the file, even if it never runs.
    builder.onLoad({ filter: /\/string-width\/index\.js$/ }, async ({ path }) => {
      const options = { supported: { 'regexp-set-notation': false } }
      return { contents: (await builder.esbuild.transform(await readFile(path, 'utf8'), options)).code }
    })
  },
}

/**
 * tsyringe, which the X.509 library uses, fails to load before reflect-metadata. Its users import the two in the right
 * order, but esbuild moves a library with several users into a shared chunk, which runs before any code of theirs.
 */
export const loadReflectFirst: Plugin = {
  name: 'load-reflect-first',
  setup: (builder) => {
    builder.onLoad({ filter: /\/tsyringe\/dist\/cjs\/index\.js$/ }, async ({ path }) => ({
      contents: `'use strict';require('reflect-metadata');${await readFile(path, 'utf8')}`,
    }))
  },
}
