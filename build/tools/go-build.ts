// Builds a tool from its Go module, with dependencies pinned by go.sum, and reports progress per package.
import { rename, rm } from 'node:fs/promises'
import path from 'node:path'
import { toolModulesFolder } from '../common/paths.ts'
import type { Step } from '../common/progress.ts'
import { CommandError, run } from '../common/run.ts'
import type { Tool } from './tool-list.ts'

// Builds static binaries for the host. The go command downloads the toolchain version that go.mod requires.
export const goEnvironment = { CGO_ENABLED: '0', GOFLAGS: '-trimpath -buildvcs=false -mod=readonly' } as const

const buildTimeoutMs = 60 * 60_000

export async function buildTool(tool: Tool, output: string, step: Step): Promise<void> {
  const cwd = path.join(toolModulesFolder, tool.module)
  await requireGo(cwd)
  step.update('fetching modules')
  const stale = await countStalePackages(tool, cwd)
  const temporary = `${output}.${String(process.pid)}.new`
  let built = 0
  const onStderr = (text: string): void => {
    built += text.split('\n').length - 1
    step.update(built < stale ? `${String(built)} of ${String(stale)} packages` : 'linking')
  }
  // -v prints each package as it is compiled. `nice` keeps the machine usable during the build.
  const build = [
    'go',
    'build',
    '-v',
    `-ldflags=${await linkerFlags(tool, cwd)}`,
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
async function countStalePackages(tool: Tool, cwd: string): Promise<number> {
  const args = ['list', '-deps', '-f', '{{if .Stale}}{{.ImportPath}}{{end}}', tool.package]
  const listed = await run('go', args, { cwd, environment: goEnvironment, timeoutMs: buildTimeoutMs })
  return listed.split('\n').filter((line) => line !== '').length
}

async function linkerFlags(tool: Tool, cwd: string): Promise<string> {
  const strip = '-s -w'
  if (tool.versionOf === undefined) return strip
  const args = ['list', '-m', '-f', '{{.Version}}', tool.versionOf.module]
  const version = (await run('go', args, { cwd, environment: goEnvironment })).trim()
  const [major = '', minor = ''] = version.replace(/^v/, '').split('.')
  const settings = tool.versionOf.variables.map((variable) =>
    variable.replace('%v', version).replace('%M', major).replace('%m', minor),
  )
  return [strip, ...settings.map((setting) => `-X ${setting}`)].join(' ')
}

async function requireGo(cwd: string): Promise<void> {
  try {
    await run('go', ['version'], { cwd, environment: goEnvironment, timeoutMs: 10 * 60_000 })
  } catch (error) {
    const detail = error instanceof CommandError ? error.message : String(error)
    throw new Error(
      'Go 1.21 or newer is required to build the cluster tools (it downloads the version that each go.mod requires); ' +
        `Debian 12's 1.19 is too old. "go version" failed:\n${detail}`,
      { cause: error },
    )
  }
}
