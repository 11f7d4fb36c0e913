// Bundles the operator, edge agent and CLI with all dependencies except ONNX Runtime and the decoders. Dynamic imports become
// separate chunks, because Node.js keeps all loaded source in memory. As a script, writes the bundles to dist/.
import { chmod, cp, glob, rm } from 'node:fs/promises'
import path from 'node:path'
import { build, type BuildOptions, type Plugin } from 'esbuild'
import { SHIPPED_FILES } from '../../examples/shipped-files.ts'
import { checkoutFolder } from '../common/paths.ts'
import { buildAssets } from '../dashboard/assets.ts'
import {
  deferStringWidth,
  dropKubernetesClients,
  dropUnusedGrpc,
  loadReflectFirst,
  requireOnUse,
} from './bundle-packages.ts'
import { bundlePartsSeparately } from './bundle-parts.ts'
import { DECODERS } from './decoders.ts'

export const images = ['operator', 'edge-agent'] as const
export type ImageName = (typeof images)[number]

// Bundled CommonJS packages load Node.js built-ins with `require`, which ES modules lack.
const requireBanner =
  "import { createRequire as __createRequire } from 'node:module';" +
  'const require = __createRequire(import.meta.url);'

export function bundlePath(image: ImageName): string {
  return path.join(checkoutFolder, 'dist', image, 'main.mjs')
}

/** `output` is the path of the .mjs entry file. Chunks are written to the same directory. */
export async function bundle(entry: string, output: string): Promise<void> {
  await bundleTogether({ [path.basename(output, '.mjs')]: entry }, path.dirname(output))
}

/** Bundles several programs with shared chunks. `entries` maps output names, without .mjs, to entry points. */
export async function bundleTogether(entries: Readonly<Record<string, string>>, dir: string): Promise<void> {
  const run = async (options: BuildOptions) =>
    await build({
      absWorkingDir: checkoutFolder,
      outdir: dir,
      outExtension: { '.js': '.mjs' },
      splitting: true,
      bundle: true,
      platform: 'node',
      format: 'esm',
      target: 'node26',
      banner: { js: requireBanner },
      plugins: [
        parts,
        requireOnUse,
        dropUnusedGrpc,
        dropKubernetesClients,
        deferStringWidth,
        loadReflectFirst,
      ],
      // A dependency of node-opcua optionally uses proper-lockfile. Tributary does not need it.
      external: [...DECODERS, 'proper-lockfile'],
      legalComments: 'none',
      // Node.js keeps the source in memory, so strip whitespace. Keep identifiers for readable stack traces.
      minifyWhitespace: true,
      sourcemap: false,
      logLevel: 'warning',
      ...options,
    })
  const parts: Plugin = bundlePartsSeparately(run)
  await run({ entryPoints: { ...entries } })
}

export async function bundleImages(): Promise<void> {
  await Promise.all(
    images.map(async (image) => {
      // Remove stale chunks, which would otherwise end up in the image.
      await rm(path.dirname(bundlePath(image)), { recursive: true, force: true })
      await bundle(path.join(checkoutFolder, image, 'main.ts'), bundlePath(image))
    }),
  )
}

/** Bundles the CLI, and puts the dashboard's pages, the examples and tributary-fl next to it, where it looks for them. */
export async function bundleCli(dir: string): Promise<void> {
  const output = path.join(dir, 'main.mjs')
  await bundle(path.join(checkoutFolder, 'cli', 'main.ts'), output)
  await chmod(output, 0o755)
  await buildAssets(path.join(dir, 'assets'))
  for await (const file of glob(SHIPPED_FILES, { cwd: checkoutFolder })) {
    await cp(path.join(checkoutFolder, file), path.join(dir, file))
  }
}

if (import.meta.main)
  await Promise.all([bundleImages(), bundleCli(path.join(checkoutFolder, 'dist', 'tributary'))])
