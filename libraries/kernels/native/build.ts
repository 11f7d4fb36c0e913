// Builds the native add-on (Linux only). Run as a script, this file rebuilds the local add-on if outdated.
import { execFile } from 'node:child_process'
import { mkdir, readdir, rename, rm, stat } from 'node:fs/promises'
import path from 'node:path'
import { promisify } from 'node:util'

const sourceDir = import.meta.dirname
const headers = path.resolve(sourceDir, '../../../node_modules/node-api-headers/include')
const timeout = 120_000

/** Values of `process.arch`. */
type Architecture = 'x64' | 'arm64'

/** The file name that native-kernels.ts loads. */
export function addonName(architecture: Architecture): string {
  return `kernels-${architecture}.node`
}

// -ffp-contract=off disables fused multiply-add, which keeps sums bit-identical to the TypeScript kernels.
const commonFlags = [
  '-std=c23',
  '-O3',
  '-ffp-contract=off',
  '-fno-math-errno',
  '-fPIC',
  '-fvisibility=hidden',
  '-Wall',
  '-Wextra',
]

const common = [
  'addon',
  'arguments',
  'boosting',
  'decode-jobs',
  'file-jobs',
  'files',
  'jobs',
  'limits',
  'network',
  'programs',
]
/** Sources that are compiled once per instruction set. */
const arithmetic = ['kernels', 'elementwise', 'decoding', 'noise']

interface Variant {
  readonly name: string
  readonly flags: readonly string[]
}

const baseline: Variant = { name: 'baseline', flags: [] }
const variants: Readonly<Record<Architecture, readonly Variant[]>> = {
  x64: [
    baseline,
    { name: 'avx2', flags: ['-march=x86-64-v3'] },
    { name: 'avx512', flags: ['-march=x86-64-v4', '-mprefer-vector-width=256'] },
  ],
  arm64: [baseline],
}

async function run([program, ...first]: Compiler, args: readonly string[]): Promise<void> {
  await promisify(execFile)(program, [...first, ...args], { timeout })
}

/** A program and its first arguments. */
export type Compiler = readonly [string, ...string[]]

/** @param compiler `cc`, or a cross compiler for `architecture` */
export async function buildAddon(
  compiler: Compiler,
  architecture: Architecture,
  output: string,
): Promise<void> {
  const objectDir = `${output}.objects`
  await mkdir(objectDir, { recursive: true })
  try {
    const objects: string[] = []
    const compile = async (source: string, name: string, flags: readonly string[] = []): Promise<void> => {
      const object = path.join(objectDir, `${name}.o`)
      objects.push(object)
      const file = path.join(sourceDir, source)
      await run(compiler, [...commonFlags, ...flags, `-I${headers}`, '-c', file, '-o', object])
    }
    for (const source of common) await compile(`${source}.c`, source)
    for (const { name, flags } of variants[architecture]) {
      const defined = [`-DVARIANT=kernels_${name}`, `-DVARIANT_NAME="${name}"`]
      for (const source of arithmetic)
        await compile(`${source}.c`, `${source}-${name}`, [...flags, ...defined])
    }
    await run(compiler, ['-shared', '-s', '-pthread', '-o', `${output}.new`, ...objects])
    await rename(`${output}.new`, output)
  } finally {
    await rm(objectDir, { recursive: true, force: true })
  }
}

/** Builds the add-on for this machine, unless the existing build is newer than all source files. */
export async function ensureAddon(): Promise<void> {
  const architecture = process.arch
  if (process.platform !== 'linux' || (architecture !== 'x64' && architecture !== 'arm64')) return
  const names = (await readdir(sourceDir)).filter((name) => /\.[ch]$/.test(name))
  const inputs = [...names.map((name) => path.join(sourceDir, name)), import.meta.filename]
  const addonPath = path.join(sourceDir, addonName(architecture))
  const built = await getModifiedTime(addonPath)
  const newest = Math.max(...(await Promise.all(inputs.map(getModifiedTime))))
  if (built < newest) await buildAddon(['cc'], architecture, addonPath)
}

async function getModifiedTime(file: string): Promise<number> {
  return stat(file).then(
    ({ mtimeMs }) => mtimeMs,
    () => 0,
  )
}

if (import.meta.main) await ensureAddon()
