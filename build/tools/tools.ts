// Builds missing or outdated cluster tools. All checkouts share one cache of binaries, keyed by input digest.
import { createHash } from 'node:crypto'
import { copyFile, link, mkdir, readFile, readdir, rename, rm, stat, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { buildTool, goEnvironment } from './go-build.ts'
import { withLockWaiting } from '../common/lock.ts'
import { binFolder, toolModulesFolder } from '../common/paths.ts'
import type { Progress, Step } from '../common/progress.ts'
import { tools, type Tool, type ToolName } from './tool-list.ts'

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

/** Installs the named tools into the checkout's bin directory, in order. */
export async function ensureTools(names: readonly ToolName[], settings: ToolSettings): Promise<void> {
  for (const [index, name] of names.entries()) {
    await ensureTool(tools[name], settings, `[${String(index + 1)}/${String(names.length)}]`)
  }
}

async function ensureTool(tool: Tool, settings: ToolSettings, position: string): Promise<void> {
  const digest = await toolDigest(tool)
  const binary = path.join(binFolder, tool.name)
  const stamp = path.join(binFolder, `.${tool.name}.digest`)
  if ((await exists(binary)) && (await readFile(stamp, 'utf8').catch(() => '')) === digest) return
  const cached = path.join(settings.cacheFolder, digest.slice(0, 16), tool.name)
  if (!(await exists(cached))) {
    const lock = { file: `${cached}.lock`, what: `building ${tool.name}`, limitMs: BUILD_LOCK_TIMEOUT_MS }
    await withLockWaiting(lock, async () => {
      // The previous lock holder may have built the tool.
      if (await exists(cached)) return
      await build(tool, cached, settings.progress.begin(`${position} building ${tool.name}`))
    })
  }
  await mkdir(binFolder, { recursive: true })
  await linkOrCopy(cached, binary)
  await writeFile(stamp, digest)
}

async function build(tool: Tool, output: string, step: Step): Promise<void> {
  try {
    await buildTool(tool, output, step)
    step.end()
  } catch (error) {
    step.fail()
    throw error
  }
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
  const temporary = `${to}.new`
  await rm(temporary, { force: true })
  // The cache may be on another file system.
  await link(from, temporary).catch(() => copyFile(from, temporary))
  await rename(temporary, to)
}

async function exists(file: string): Promise<boolean> {
  return stat(file).then(
    () => true,
    () => false,
  )
}
