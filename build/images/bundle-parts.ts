// Bundles the parts of a program that start often on their own. In one bundle with everything else, a part would load
// up to 200 small chunks, at a millisecond each, and all code in them that any other part uses.
import path from 'node:path'
import type { BuildOptions, BuildResult, Plugin } from 'esbuild'
import { checkoutFolder } from '../common/paths.ts'

/**
 * The modules of each part. A part has its own copy of every module that it imports, so it must share no state and no
 * class with the code that loads it. That holds for the role of a thread or process, and for a whole command.
 */
const PARTS: readonly (readonly string[])[] = [
  ['cli/check/check.ts'],
  // These have most of their code in common.
  ['cli/run/process.ts', 'cli/simulate/simulate.ts', 'cli/simulate/seed-thread.ts'],
  ['edge-agent/program.ts'],
  ['edge-agent/model-server/runtime/delta-process.ts'],
  ['edge-agent/model-server/runtime/smoke-test-process.ts', 'edge-agent/model-server/runtime/worker.ts'],
  [
    'edge-agent/trainer/thread/worker.ts',
    'cli/libraries/simulation/engine/thread.ts',
    'cli/libraries/simulation/verdict/alone-thread.ts',
  ],
  ['hub/compiler/worker.ts'],
  ['site-agent/review/compile-process.ts'],
  ['site-agent/commands/join.ts', 'site-agent/commands/owner.ts', 'site-agent/work/worker.ts'],
]

const FILE_NAMES = new RegExp(
  `/(${PARTS.flat()
    .map((file) => path.basename(file, '.ts'))
    .join('|')})\\.ts$`,
)

type Build = (options: BuildOptions) => Promise<BuildResult>

/** Redirects each dynamic import of a part to the part's own bundle, which `build` writes beside the importer. */
export function bundlePartsSeparately(build: Build): Plugin {
  const builds = new Map<readonly string[], Promise<BuildResult>>()
  return {
    name: 'separate-parts',
    setup: (builder) => {
      builder.onResolve({ filter: FILE_NAMES }, async ({ path: specifier, kind, resolveDir }) => {
        if (kind !== 'dynamic-import') return undefined
        const resolved = await builder.resolve(specifier, { kind: 'import-statement', resolveDir })
        const file = path.relative(checkoutFolder, resolved.path)
        const part = PARTS.find((files) => files.includes(file))
        if (!part || part === builder.initialOptions.entryPoints) return undefined
        if (!builds.has(part))
          builds.set(
            part,
            build({ entryPoints: part as string[], entryNames: '[name]-[hash]', metafile: true }),
          )
        const { outputs = {} } = (await builds.get(part))?.metafile ?? {}
        const output = Object.keys(outputs).find((name) => outputs[name]?.entryPoint === file)
        if (output === undefined) throw new Error(`the bundle of ${file} has no entry file`)
        return { path: `./${path.basename(output)}`, external: true }
      })
    },
  }
}
