// Installs or builds missing and outdated cluster tools. All checkouts share one cache of binaries.
import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { copyFile, link, mkdir, readFile, readdir, rename, rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { buildTool, goEnvironment } from './go-build.ts'
import { ensureCondaPackages } from '../common/conda.ts'
import { withLockWaiting } from '../common/lock.ts'
import { binFolder, toolModulesFolder } from '../common/paths.ts'
import { type Progress, step } from '../common/progress.ts'
import { run, type RunOptions } from '../common/run.ts'
import { toolPackages, tools, type Tool, type ToolName } from './tool-list.ts'
import { getErrorMessage } from '#util/errors.ts'

/** Long enough to build Kubernetes on a busy machine. */
const BUILD_LOCK_TIMEOUT_MS = 60 * 60_000

export interface ToolSettings {
  /** Machine-wide, e.g. ~/.cache/tributary/bin. */
  readonly cacheFolder: string
  readonly progress: Progress
}

export function toolPath(name: ToolName): string {
  return path.join(binFolder, name)
}

/** With these settings of Go's runtime, a short command needs half the processor time. */
const SHORT_COMMAND = { GOGC: 'off', GOMEMLIMIT: '512MiB', GOMAXPROCS: '1' }

export function runTool(
  name: 'kubectl' | 'helm',
  args: readonly string[],
  options: RunOptions = {},
): Promise<string> {
  return run(toolPath(name), args, { ...options, environment: { ...SHORT_COMMAND, ...options.environment } })
}

/** Installs the named tools into the checkout's bin directory, in order. */
export async function ensureTools(names: readonly ToolName[], settings: ToolSettings): Promise<void> {
  const packaged = await installPackages(settings.progress)
  if (packaged === undefined && names.includes('kube-apiserver') && !existsSync(toolPath('kube-apiserver')))
    settings.progress.note(
      'The first build of Kubernetes takes 12 to 20 minutes. A conda client such as micromamba avoids it.',
    )
  for (const [index, name] of names.entries()) {
    const position = `[${String(index + 1)}/${String(names.length)}]`
    const isPackaged = packaged !== undefined && existsSync(path.join(packaged, name))
    const source = isPackaged ? path.join(packaged, name) : await ensureBuilt(tools[name], settings, position)
    await addToCheckout(name, source)
  }
}

/** Returns the directory of the packaged tools, or undefined if they must be built. */
async function installPackages(progress: Progress): Promise<string | undefined> {
  try {
    return await ensureCondaPackages(toolPackages, progress)
  } catch (error) {
    progress.note(`${getErrorMessage(error)}\nThe cluster tools are built with Go instead.`)
    return undefined
  }
}

async function ensureBuilt(tool: Tool, settings: ToolSettings, position: string): Promise<string> {
  const cached = path.join(settings.cacheFolder, (await toolDigest(tool)).slice(0, 16), tool.name)
  if (existsSync(cached)) return cached
  const lock = { file: `${cached}.lock`, what: `building ${tool.name}`, limitMs: BUILD_LOCK_TIMEOUT_MS }
  await withLockWaiting(lock, async () => {
    // The previous lock holder may have built the tool.
    if (existsSync(cached)) return
    await step(settings.progress, `${position} building ${tool.name}`, (line) =>
      buildTool(tool, cached, line),
    )
  })
  return cached
}

/** The path of `source` contains its version, so the stamp only has to record that path. */
async function addToCheckout(name: ToolName, source: string): Promise<void> {
  const stamp = path.join(binFolder, `.${name}.source`)
  if (existsSync(toolPath(name)) && (await readFile(stamp, 'utf8').catch(() => '')) === source) return
  await mkdir(binFolder, { recursive: true })
  await linkOrCopy(source, toolPath(name))
  await writeFile(stamp, source)
}

/** Cache key: covers the pinned versions, the module's sources, the build flags and the platform. */
async function toolDigest(tool: Tool): Promise<string> {
  const dir = path.join(toolModulesFolder, tool.module)
  const hash = createHash('sha256')
  hash.update(JSON.stringify([tool, goEnvironment, process.platform, process.arch]))
  for (const file of (await readdir(dir)).sort()) {
    hash.update(`${file}\0`).update(await readFile(path.join(dir, file)))
  }
  return hash.digest('hex')
}

async function linkOrCopy(from: string, to: string): Promise<void> {
  const temporary = `${to}.${String(process.pid)}.new`
  await rm(temporary, { force: true })
  // The cache may be on another file system.
  await link(from, temporary).catch(() => copyFile(from, temporary))
  await rename(temporary, to)
  // rename() does nothing if both names are links to one file.
  await rm(temporary, { force: true })
}
