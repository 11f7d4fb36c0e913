// Checks the GitHub Actions workflows. They cannot run locally, so these checks are their only tests.
import { readdirSync, readFileSync } from 'node:fs'
import { mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { ensureCondaProgram } from '#e2e/storage/conda-program.ts'
import { readBlocks } from '#e2e/tutorial/guide.ts'
import packageDescription from '../../package.json' with { type: 'json' }
import { checkoutFolder } from '../common/paths.ts'
import { run } from '../common/run.ts'
import { images } from '../images/bundle.ts'
import type { Architecture } from '../images/platform.ts'
import { getK3sBundleName } from './k3s.ts'
import { architectures, releaseFiles } from './release.ts'

type Permissions = string | Record<string, string>

interface Step {
  readonly name?: string
  readonly if?: string
  readonly run?: string
  readonly uses?: string
  readonly with?: Record<string, unknown>
}

interface Target {
  readonly cluster: string
  readonly arch: Architecture
  readonly runner: string
}

interface Job {
  readonly permissions?: Permissions
  readonly 'timeout-minutes'?: number
  readonly strategy?: { readonly matrix: { readonly include: Target[] } }
  readonly steps: Step[]
}

const FOLDER = '.github/workflows'
const INSTALL_TIMEOUT_MS = 10 * 60_000
const ONE_NODE = 'charts/tributary/values-one-node.yaml'

const read = (file: string): string => readFileSync(path.join(checkoutFolder, file), 'utf8')
const getAction = ({ uses }: Step): string | undefined => uses?.split('@')[0]

const files = readdirSync(path.join(checkoutFolder, FOLDER)).map((name) => `${FOLDER}/${name}`)
const jobs = files.flatMap((file) => {
  const workflow = parse(read(file)) as { permissions?: Permissions; jobs: Record<string, Job> }
  // Without `permissions`, the repository's settings decide, and they may grant everything.
  const { permissions = 'write-all' } = workflow
  return Object.entries(workflow.jobs).map(([id, job]) => ({ id, permissions, ...job }))
})
const steps = jobs.flatMap((job) => job.steps)

it('passes actionlint', { timeout: INSTALL_TIMEOUT_MS }, async () => {
  // The findings are on stdout, which an error would not show.
  const script = '"$0" -no-color "$@" 2>&1; echo "exit $?"'
  const args = ['-c', script, await ensureCondaProgram('actionlint'), ...files]
  expect(await run('sh', args, { cwd: checkoutFolder })).toBe('exit 0\n')
})

it('calls only make targets that exist', () => {
  const targets = steps.flatMap((step) => step.run?.match(/(?<=\bmake )\S+/g) ?? [])
  expect(targets).toEqual(expect.arrayContaining(['release', 'publish', 'test']))
  expect(targets.filter((target) => !read('Makefile').includes(`\n${target}: `))).toEqual([])
})

it('pins each action to a commit', () => {
  expect(steps.filter(({ uses }) => uses !== undefined && !/@[0-9a-f]{40}$/.test(uses))).toEqual([])
})

it('gives each job a timeout', () => {
  expect(jobs.filter((job) => job['timeout-minutes'] === undefined).map(({ id }) => id)).toEqual([])
})

it("runs none of the repository's code in a job that may write or sign", () => {
  const privileged = jobs.filter(({ permissions }) => JSON.stringify(permissions).includes('write'))
  expect(Object.fromEntries(privileged.map((job) => [job.id, job.steps.map(getAction)]))).toEqual({
    attest: ['actions/download-artifact', 'actions/attest'],
    draft: ['actions/download-artifact', 'softprops/action-gh-release'],
  })
})

it('downloads only the artifact that the build uploads', () => {
  const listInputs = (action: string): Step['with'][] =>
    steps.filter((step) => getAction(step) === action).map((step) => step.with)
  expect(listInputs('actions/upload-artifact')).toMatchObject([{ name: 'release', path: 'dist/release' }])
  for (const inputs of listInputs('actions/download-artifact')) expect(inputs?.['name']).toBe('release')
})

describe('the install jobs', () => {
  const install = jobs.find(({ id }) => id === 'install')
  const targets = install?.strategy?.matrix.include ?? []
  let folder: string

  // Run the steps in a directory with an empty stand-in for each release file, so that bash can expand their globs.
  beforeAll(async () => {
    folder = await mkdtemp(path.join(tmpdir(), 'tributary-workflow-'))
    const download = install?.steps.find((step) => getAction(step) === 'actions/download-artifact')
    const release = path.join(folder, String(download?.with?.['path']))
    await mkdir(release, { recursive: true })
    const names = [
      ...Object.values(releaseFiles).filter((name) => typeof name === 'string'),
      ...architectures.flatMap((arch) => [...listImages(arch), ...listBundles(arch)]),
    ]
    for (const name of names) await writeFile(path.join(release, name), '')
    await symlink(path.join(checkoutFolder, 'charts'), path.join(folder, 'charts'))
  })
  afterAll(() => rm(folder, { recursive: true, force: true }))

  /** Returns the commands that the job runs after creating its cluster. Shell stubs only print them. */
  async function recordCommands({ cluster, arch }: Target): Promise<string[]> {
    const scripts = (install?.steps ?? [])
      .filter((step) => step.if === undefined || step.if === `matrix.cluster == '${cluster}'`)
      .filter(({ name = '' }) => !name.startsWith('Create a '))
      .map((step) => step.run?.replaceAll(/\$\{\{ matrix\.arch \}\}/g, arch) ?? '')
    const recorders = [
      // With an empty PATH, bash passes every program to this function, so a new step cannot change this machine.
      'command_not_found_handle() { echo "$*"; if [ "${2-}" = apply ]; then command -p cat > applied.yaml; fi; }',
      'sed() { command -p sed "$@"; }',
      'PATH=/dev/null',
    ]
    const output = await run('bash', ['--norc', '-euc', [...recorders, ...scripts].join('\n')], {
      cwd: folder,
    })
    return output.trimEnd().split('\n')
  }

  it('cover K3s on both processors and kind, each on a runner with that processor', () => {
    expect(targets.map(({ cluster, arch }) => `${cluster} ${arch}`)).toEqual([
      'k3s amd64',
      'k3s arm64',
      'kind amd64',
    ])
    for (const { arch, runner } of targets) expect(runner.endsWith('-arm')).toBe(arch === 'arm64')
  })

  it.each(targets)('use the files that a release has for $cluster on $arch', async (target) => {
    const used = (await recordCommands(target)).join('\n').match(/(?<=dist\/release\/)\S+/g)
    const { cluster, arch } = target
    const wanted = cluster === 'k3s' ? listBundles(arch) : [...listImages(arch), releaseFiles.chart]
    expect(used?.toSorted()).toEqual(wanted.toSorted())
  })

  it.each(targets)('only wait and follow the guide on $cluster on $arch, up to helm test', async (target) => {
    const commands = await recordCommands(target)
    const patterns = [...readGuideCommands(), /^kubectl --namespace \S+ (wait|rollout status) /]
    expect(commands.filter((command) => !patterns.some((pattern) => pattern.test(command)))).toEqual([])
    expect(commands.at(-1)).toMatch(/^helm test /)
  })

  it("give K3s the guide's HelmChartConfig with the values for one node, before the bundles", async () => {
    const commands = await recordCommands({ cluster: 'k3s', arch: 'amd64', runner: '' })
    const shown = readBlocks('install').find(({ text }) => text.includes('kind: HelmChartConfig'))
    expect(parse(readFileSync(path.join(folder, 'applied.yaml'), 'utf8'))).toEqual({
      ...(parse(shown?.text ?? '') as object),
      spec: { valuesContent: read(ONE_NODE) },
    })
    expect(commands.join('\n')).toMatch(/kubectl apply [^]* tar .*k3s-edge-[^]* tar .*k3s-server-/)
  })
})

function listImages(arch: Architecture): string[] {
  return images.map((image) => releaseFiles.image(image, arch))
}

function listBundles(arch: Architecture): string[] {
  return ['edge', 'server'].map((role) => getK3sBundleName(role, arch))
}

/** Returns a pattern for each command of the install guide, adapted to a single node without a registry. */
function readGuideCommands(): RegExp[] {
  const inBlocks = readBlocks('install')
    .filter(({ language }) => language === 'sh')
    .flatMap(({ text }) => text.replaceAll(/\\\n\s*| +#.*/g, '').split('\n'))
  const inText = read('docs/guides/install.md').match(/(?<=`)kind [^`]+/g) ?? []
  // The guide says to apply the HelmChartConfig, but shows no command for that.
  return [...inBlocks, ...inText, 'kubectl apply -f -'].map((command) => {
    const adapted = command
      .replace(/oci:\S+ --version VERSION/, `dist/release/${releaseFiles.chart}`)
      .replace(/ --set hub\.address=\S+(.*)/, `$1 --values ${ONE_NODE}`)
      .replace(' k3s-', ' dist/release/k3s-')
      .replace('VERSION', packageDescription.version)
    const escaped = adapted.replaceAll(/[$()*+.?[\\\]^{|}]/g, '\\$&')
    return new RegExp(`^${escaped.replaceAll(/NODE|FILE|ARCH/g, '\\S+')}$`)
  })
}
