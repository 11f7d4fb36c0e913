// Each side of Tributary, and its command-line tool, as files that Node.js runs: everything but the native ONNX Runtime is inside. What is
// imported only when it is needed lies in files of its own, since Node.js keeps all that it has read. Run by itself it writes all bundles into
// dist/.
import { chmod, cp, glob, rm } from 'node:fs/promises'
import path from 'node:path'
import { build, type Plugin } from 'esbuild'
import { checkoutFolder } from '#e2e/cluster/paths.ts'

export const images = ['operator', 'edge-agent'] as const
export type ImageName = (typeof images)[number]

// CommonJS packages inside the bundle ask for Node's own modules by require, which ES modules lack.
const requireBanner =
  "import { createRequire as __createRequire } from 'node:module';" +
  'const require = __createRequire(import.meta.url);'

/**
 * ES modules load what they import before any of them runs. A bundle's parts that are imported when they are needed would so
 * load ONNX Runtime, 20 MB of it, in every process; behind a require it is loaded by the first part that runs and needs it.
 */
const lazyOnnxRuntime: Plugin = {
  name: 'lazy-onnxruntime',
  setup: (bundling) => {
    bundling.onResolve({ filter: /^onnxruntime-node$/ }, ({ path: name, namespace }) =>
      namespace === 'lazy' ? { path: name, external: true } : { path: name, namespace: 'lazy' },
    )
    bundling.onLoad({ filter: /^/, namespace: 'lazy' }, ({ path: name }) => ({
      contents: `module.exports = require(${JSON.stringify(name)})`,
    }))
  },
}

export function bundlePath(image: ImageName): string {
  return path.join(checkoutFolder, 'dist', image, 'main.mjs')
}

/** @param output a file whose name ends with .mjs; other files come beside it */
export async function bundle(entry: string, output: string): Promise<void> {
  await bundleTogether({ [path.basename(output, '.mjs')]: entry }, path.dirname(output))
}

/** Programs that share the files beside them. @param entries by the name of their file, without .mjs */
export async function bundleTogether(
  entries: Readonly<Record<string, string>>,
  folder: string,
): Promise<void> {
  await build({
    absWorkingDir: checkoutFolder,
    entryPoints: { ...entries },
    outdir: folder,
    outExtension: { '.js': '.mjs' },
    splitting: true,
    bundle: true,
    platform: 'node',
    format: 'esm',
    target: 'node24',
    banner: { js: requireBanner },
    plugins: [lazyOnnxRuntime],
    // One of two ways to lock files that a package of node-opcua knows. It takes the other.
    external: ['proper-lockfile'],
    legalComments: 'none',
    // Node.js keeps the text of a program in memory. Names stay: stack traces are read.
    minifyWhitespace: true,
    sourcemap: false,
    logLevel: 'warning',
  })
}

export async function bundleImages(): Promise<void> {
  await Promise.all(
    images.map(async (image) => {
      // Files of another build would get into the image.
      await rm(path.dirname(bundlePath(image)), { recursive: true, force: true })
      await bundle(path.join(checkoutFolder, image, 'main.ts'), bundlePath(image))
    }),
  )
}

/** With the examples that it writes, which it looks for beside itself. */
export async function bundleTool(folder: string): Promise<void> {
  const output = path.join(folder, 'main.mjs')
  await bundle(path.join(checkoutFolder, 'cli', 'main.ts'), output)
  await chmod(output, 0o755)
  for await (const file of glob('examples/*/{manifests/*,data/*,model.onnx}', { cwd: checkoutFolder })) {
    await cp(path.join(checkoutFolder, file), path.join(folder, file))
  }
}

if (import.meta.main)
  await Promise.all([bundleImages(), bundleTool(path.join(checkoutFolder, 'dist', 'tributary'))])
