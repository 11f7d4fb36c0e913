// Builds a tool from its Go module, with dependencies pinned by go.sum, and reports progress per package.
import { rename, rm } from 'node:fs/promises'
import path from 'node:path'
import { ensureCondaPackages } from '../common/conda.ts'
import { toolModulesFolder } from '../common/paths.ts'
import type { Step } from '../common/progress.ts'
import { run, tryRun } from '../common/run.ts'
import type { Tool } from './tool-list.ts'

// Builds static binaries for the host. The go command downloads the toolchain version that go.mod requires.
export const goEnvironment = { CGO_ENABLED: '0', GOFLAGS: '-trimpath -buildvcs=false -mod=readonly' } as const

const buildTimeoutMs = 60 * 60_000

export async function buildTool(tool: Tool, output: string, step: Step): Promise<void> {
  const cwd = path.join(toolModulesFolder, tool.module)
  const go = await findGo()
  step.update('fetching modules')
  const stale = await countStalePackages(go, tool, cwd)
  const temporary = `${output}.${String(process.pid)}.new`
  let built = 0
  const onStderr = (text: string): void => {
    built += text.split('\n').length - 1
    step.update(built < stale ? `${String(built)} of ${String(stale)} packages` : 'linking')
  }
  // -v prints each package as it is compiled. `nice` keeps the machine usable during the build.
  const build = [
    go,
    'build',
    '-v',
    `-ldflags=${await linkerFlags(go, tool, cwd)}`,
    '-o',
    temporary,
    tool.package,
  ]
  try {
    await run('nice', ['-n', '5', ...build], {
      cwd,
      environment: goEnvironment,
      timeoutMs: buildTimeoutMs,
      onStderr,
    })
    await rename(temporary, output)
  } finally {
    await rm(temporary, { force: true })
  }
}

/** Counts the packages that are not yet in Go's build cache. */
async function countStalePackages(go: string, tool: Tool, cwd: string): Promise<number> {
  const args = ['list', '-deps', '-f', '{{if .Stale}}{{.ImportPath}}{{end}}', tool.package]
  const listed = await run(go, args, { cwd, environment: goEnvironment, timeoutMs: buildTimeoutMs })
  return listed.split('\n').filter((line) => line !== '').length
}

async function linkerFlags(go: string, tool: Tool, cwd: string): Promise<string> {
  const strip = '-s -w'
  if (tool.versionOf === undefined) return strip
  const args = ['list', '-m', '-f', '{{.Version}}', tool.versionOf.module]
  const version = (await run(go, args, { cwd, environment: goEnvironment })).trim()
  const [major = '', minor = ''] = version.replace(/^v/, '').split('.')
  const settings = tool.versionOf.variables.map((variable) =>
    variable.replace('%v', version).replace('%M', major).replace('%m', minor),
  )
  return [strip, ...settings.map((setting) => `-X ${setting}`)].join(' ')
}

/** Returns the machine's go command if it is recent enough, and otherwise conda-forge's. */
export async function findGo(): Promise<string> {
  // Go 1.21 was the first release to download the toolchain that a go.mod requires.
  const [, minor] = /^go1\.(\d+)/.exec((await tryRun('go', ['env', 'GOVERSION'])) ?? '') ?? []
  if (Number(minor) >= 21) return 'go'
  const packaged = await ensureCondaPackages(['go-nocgo==1.26.3'])
  if (packaged !== undefined) return path.join(packaged, 'go')
  throw new Error('install a conda client such as micromamba, or Go 1.21 or newer (https://go.dev/dl)')
}
