// Builds a trainer image without a registry: conda-forge's Python, pip packages, tributary-fl and files in /app.
// It has no shell.
import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { cp, glob, mkdir, rename, rm } from 'node:fs/promises'
import path from 'node:path'
import { CONDA_CLIENTS, ensureCondaPackages } from '#build/common/conda.ts'
import { checkoutFolder, imagesFolder } from '#build/common/paths.ts'
import { run } from '#build/common/run.ts'
import { unpackPackages } from '#build/images/debian.ts'
import { type Image, layerFile, packLayer, withImageLock, writeImage } from '#build/images/oci.ts'
import { toImageArchitecture } from '#build/images/platform.ts'
import { BYTECODE_HOOK, ensureVenv, NO_COMPILE, PYTHON, readRequirements } from '#e2e/clients/python-venv.ts'

export interface TrainerImage {
  /** The image is docker.io/tributary/trainer:TAG. */
  readonly tag: string
  /** Further pip requirements. They must have wheels. */
  readonly pip: readonly string[]
  /** Files and directories to copy into /app, which is the working directory and on PYTHONPATH. */
  readonly files: readonly string[]
}

export const TEST_TRAINER: TrainerImage = { tag: 'dev', pip: [], files: [] }

/** Must have the minor version in .python-version, because the venv's wheels and bytecode work only with that one. */
const INTERPRETER = 'python==3.14.8'
/** The interpreter, its standard library and the libraries that they link against, relative to conda's prefix. */
const INTERPRETER_FILES = [
  `bin/{python,python3,${PYTHON}}`,
  `lib/${PYTHON}/!(site-packages|config-*|ensurepip|idlelib|test|tkinter|turtledemo)`,
  'lib/lib{bz2,crypto,expat,ffi,lzma,mpdec,sqlite3,ssl,uuid,z,zstd}.so.*',
]
/** What manylinux wheels link against. */
const LIBRARIES = ['libc6', 'libgcc-s1', 'libstdc++6', 'zlib1g']
const CONFIG: Image['config'] = {
  User: '65532:65532',
  Env: ['PATH=/usr/local/bin', 'PYTHONPATH=/app', 'PYTHONUNBUFFERED=1', 'OPENBLAS_NUM_THREADS=1'],
  Entrypoint: ['python', '/app/digits_trainer.py'],
  WorkingDir: '/app',
}
const PIP_OPTIONS = [NO_COMPILE, '--only-binary=:all:']
const TIMEOUT_MS = 10 * 60_000

export function trainerReference(tag: string): string {
  return `docker.io/tributary/trainer:${tag}`
}

/** Returns a Python on this machine that has the image's pip packages. */
export async function ensureTrainerPython(pip: readonly string[] = []): Promise<string> {
  const pinned = await readRequirements(new URL('requirements.txt', import.meta.url))
  return await ensureVenv([...PIP_OPTIONS, ...pinned, ...pip])
}

/** Builds the OCI archive and returns its path. */
export async function ensureTrainerArchive(image = TEST_TRAINER): Promise<string> {
  if (!/^\w[\w.-]{0,127}$/.test(image.tag))
    throw new Error(`tag "${image.tag}": use letters, digits, _, . and -`)
  return await withImageLock(async () => {
    const context = await ensureBase(await ensureTrainerPython(image.pip))
    await copyApplication(path.join(context, 'app', 'app'), image.files)
    const archive = path.join(imagesFolder, `trainer-${image.tag}.tar`)
    const layers = [
      await packLayer(path.join(context, 'base'), layerFile(path.basename(context))),
      await packLayer(path.join(context, 'app'), layerFile(`trainer-${image.tag}`)),
    ]
    const architecture = toImageArchitecture(process.arch)
    await writeImage(archive, {
      reference: trainerReference(image.tag),
      architecture,
      layers,
      config: CONFIG,
    })
    return archive
  })
}

/** Returns a build context whose `base` directory has Python and the packages of the venv. Cached. */
async function ensureBase(python: string): Promise<string> {
  const debian = await unpackPackages(LIBRARIES, toImageArchitecture(process.arch))
  const key = createHash('sha256').update(JSON.stringify([python, INTERPRETER, debian.packages]))
  const context = path.join(imagesFolder, `trainer-context-${key.digest('hex').slice(0, 16)}`)
  if (existsSync(context)) return context
  const draft = `${context}.new`
  const root = path.join(draft, 'base')
  await rm(draft, { recursive: true, force: true })
  await cp(debian.files, root, { recursive: true, verbatimSymlinks: true })
  await copyInterpreter(path.join(root, 'usr/local'))
  const packages = path.join('lib', PYTHON, 'site-packages')
  await cp(path.join(python, '../..', packages), path.join(root, 'usr/local', packages), {
    recursive: true,
    filter: isNeeded,
  })
  await rm(path.join(root, 'usr/share'), { recursive: true })
  await mkdir(path.join(root, 'tmp'))
  await compileBytecode(python, root)
  await rename(draft, context)
  return context
}

async function copyInterpreter(target: string): Promise<void> {
  const programs = await ensureCondaPackages([INTERPRETER])
  if (programs === undefined)
    throw new Error(`the trainer image needs ${INTERPRETER}: install one of ${CONDA_CLIENTS.join(', ')}`)
  const cwd = path.dirname(programs)
  const options = { recursive: true, verbatimSymlinks: true, filter: isNeeded }
  for await (const file of glob(INTERPRETER_FILES, { cwd }))
    await cp(path.join(cwd, file), path.join(target, file), options)
  // Strip the binaries, because debug information is most of their size.
  const binaries = await Array.fromAsync(glob([`bin/${PYTHON}`, 'lib/*/lib-dynload/*.so'], { cwd: target }))
  await run('strip', binaries, { cwd: target })
}

function isNeeded(file: string): boolean {
  if (path.basename(file) === BYTECODE_HOOK) return false
  return !/\/(__pycache__|site-packages\/(pip(-[^/]+)?|numpy\/(.+\/)?tests))$/.test(file)
}

/** The container's root is read-only, so Python would compile every module on every start. */
async function compileBytecode(python: string, root: string): Promise<void> {
  // The result is ignored, because some packages ship templates that are not valid Python. The venv's prefix would
  // put the bytecode outside the image.
  const script = `import compileall, py_compile, sys
sys.pycache_prefix = None
compileall.compile_dir(sys.argv[1], quiet=2, stripdir=sys.argv[1], prependdir="/",
    invalidation_mode=py_compile.PycInvalidationMode.UNCHECKED_HASH)`
  await run(python, ['-c', script, root], { timeoutMs: TIMEOUT_MS })
}

async function copyApplication(folder: string, files: readonly string[]): Promise<void> {
  await rm(folder, { recursive: true, force: true })
  const own = [
    path.join(checkoutFolder, 'python/src/tributary_fl'),
    path.join(import.meta.dirname, 'digits_trainer.py'),
  ]
  for (const file of [...own, ...files]) {
    const target = path.join(folder, path.basename(path.resolve(file)))
    await cp(file, target, { recursive: true, dereference: true, filter: isNeeded })
  }
}
