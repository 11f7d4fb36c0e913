// Tests the CLI as users install it: from the npm package, offline, unprivileged and without a checkout.
import { chown, copyFile, mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { followClusterTutorial, PAGE } from '#e2e/tutorial/cluster-tutorial.ts'
import { listMissingLines, parseBlocks } from '#e2e/tutorial/guide.ts'
import { CONDA_CLIENTS } from '../common/conda.ts'
import { checkoutFolder } from '../common/paths.ts'
import { silentProgress } from '../common/progress.ts'
import { run } from '../common/run.ts'
import { buildNpmPackage } from './npm-package.ts'
import { makePortablePath } from './testing/portable-path.ts'

const NOBODY = 65534
const TIMEOUT_MS = 5 * 60_000
const SYSTEM_PATH = '/usr/local/bin:/usr/bin:/bin'

let home: string
let npmPackage: string
let entries: string[]
beforeAll(async () => {
  home = await mkdtemp(path.join(tmpdir(), 'tributary-installed-'))
  vi.stubEnv(
    'PATH',
    await makePortablePath(path.join(home, 'tools'), process.env['PATH'] ?? '', CONDA_CLIENTS),
  )
  const umask = process.umask(0o077)
  npmPackage = await buildNpmPackage(home, silentProgress).finally(() => {
    vi.unstubAllEnvs()
    process.umask(umask)
  })
  await chown(npmPackage, NOBODY, NOBODY)
  entries = (await run('tar', ['--list', '--verbose', `--file=${npmPackage}`])).trimEnd().split('\n')
  await mkdir(path.join(home, 'bin'))
  await copyFile(process.execPath, path.join(home, 'bin', 'node'))
  await chown(home, NOBODY, NOBODY)
  await runAsUser(SYSTEM_PATH, [
    'npm',
    'install',
    '--global',
    '--offline',
    `--prefix=${home}/installed`,
    npmPackage,
  ])
})
afterAll(async () => rm(home, { recursive: true, force: true }))

it('has the same modes under any umask, and the native kernels of this machine', () => {
  expect(entries.filter((entry) => !/^-(rw-r--r--|rwxr-xr-x) /.test(entry))).toEqual([])
  expect(entries.join('\n')).toContain(`kernels-${process.arch}.node`)
})

it('leads from an empty cluster through the quick start to a model of own tables, in the cluster tutorial', async () => {
  const output = await followClusterTutorial(await mkdtemp(path.join(home, 'release-')), npmPackage)
  const shown = parseBlocks(PAGE).flatMap(({ language, text }) =>
    language === 'text' ? text.split('\n') : [],
  )
  expect(shown.join('\n')).toContain('Completed')
  expect(listMissingLines(shown, output), output).toEqual([])
  for (const result of ['"model_version":"2"', '"prediction":"bearing"']) {
    expect(PAGE).toContain(result)
    expect(output).toContain(result)
  }
})

it('creates an example, validates its manifest and inspects its model', async () => {
  expect(await tributary('new', 'traffic', 'looked-into')).toContain('on 4 devices')
  expect(await tributary('check', 'looked-into/manifests/federated-round.yaml')).toContain('1 valid')
  expect(await tributary('model', 'inspect', 'looked-into/model.onnx')).toContain('learns')
})

it.each(['darwin', 'win32'])('says in one line that a command needs Linux on %s', async (platform) => {
  await tributary('new', 'traffic', platform)
  await writeFile(path.join(home, 'rows.csv'), 'x,y\n1,a\n2,b\n')
  const preload = path.join(home, `${platform}.mjs`)
  await writeFile(preload, `Object.defineProperty(process, 'platform', { value: '${platform}' })`)
  const attempt = async (command: string) =>
    runAsUser(`${home}/installed/bin:${home}/bin:${SYSTEM_PATH}`, [
      ...['sh', '-c', `NODE_OPTIONS=--import=${preload} tributary ${command} 2>&1; echo "status $?"`],
    ])
  const commands = ['check', 'plan', 'simulate', 'run', 'data inspect'].map(
    (command) => `${command} ${platform}`,
  )
  for (const command of [
    ...commands,
    'init mine --data rows.csv --label y',
    `serve ${platform}/model.onnx --unsigned`,
  ])
    expect(await attempt(command), command).toMatch(/^tributary: this command needs Linux, .*\nstatus 1\n$/)
  expect(await attempt(`check ${platform}/manifests/federated-round.yaml`)).toMatch(/1 valid.*\nstatus 0\n$/)
  await tributary('new', 'flower', `${platform}-weights`)
  const serve = `serve ${platform}-weights/model.safetensors --unsigned --port 0 --state-folder ${platform}-state`
  const untilActive = `>${platform}.log & until grep -q activated ${platform}.log || ! kill -0 $!; do sleep 0.2; done; kill $!; wait $!`
  expect(await attempt(`${serve} ${untilActive}`)).toBe('status 0\n')
})

it('installs the program that completes `kubectl tributary`', async () => {
  const searchPath = `${home}/installed/bin:${home}/bin:${SYSTEM_PATH}`
  expect(await runAsUser(searchPath, ['kubectl_complete-tributary', 'why', '-o', ''])).toBe('json\n:4\n')
})

it('ships tributary-fl, and copies it into an example with a trainer', async () => {
  await tributary('new', 'flower')
  expect(await tributary('check', 'flower')).toMatch(/^On a cluster, the chart must allow the trainer/)
  for (const dir of ['flower/tributary-fl', 'installed/lib/node_modules/tributary/python'])
    expect(await readdir(path.join(home, dir, 'src/tributary_fl/flower'))).toContain('__main__.py')
})

it('decodes images with the packaged decoder', async () => {
  await tributary('new', 'lights')
  const output = await tributary('data', 'inspect', 'lights', '--device', 'device-1')
  expect(output).toContain('200 PNG')
  expect(output).toContain('40 × 48 pixels')
})

it('writes a campaign for a table, runs it in child processes, and trains its nodes alone', async () => {
  const table = ['x,y', ...Array.from({ length: 120 }, (_, x) => `${(x * 37) % 101},${(x * 37) % 101 > 50}`)]
  await writeFile(path.join(home, 'table.csv'), `${table.join('\n')}\n`)
  await tributary('init', 'own', '--data', 'table.csv', '--nodes', '2', '--label', 'y')
  await shorten(path.join(home, 'own'))
  const output = await tributary('run', 'own')
  expect(output).toMatch(/^own +Completed +2\/2 +2\/2/m)
  expect(output).toMatch(/^node +samples .* alone /m)
})

it("starts the city's collector, replay and application without npm install", async () => {
  await tributary('new', 'city')
  // One edge node and no campaign are enough to load every packaged part.
  const manifests = path.join(home, 'city', 'manifests')
  for (const name of ['congestion', 'incidents']) await rm(path.join(manifests, `${name}-campaign.yaml`))
  const nodes = await readFile(path.join(manifests, 'nodes.yaml'), 'utf8')
  await writeFile(path.join(manifests, 'nodes.yaml'), nodes.replaceAll(/(?<=---[^]*)node-role/g, 'no-role'))
  const script = [
    'PORT=0 tributary run city --allow-programs > city.log 2>&1 &',
    'has() { grep -q "$1" city.log; }',
    'until has "^app | .*http:" && has "^replay | .*new day" || has "exited with" || ! kill -0 $!; do sleep 0.2; done',
    'kill $!; wait; cat city.log',
  ]
  const searchPath = `${home}/installed/bin:${home}/bin:${SYSTEM_PATH}`
  const output = await runAsUser(searchPath, ['sh', '-c', script.join('\n')])
  expect(output).toMatch(/^app \| .*http:/m)
  expect(output).toMatch(/^replay \| .*new day/m)
  expect(output).not.toMatch(/exited with|sensors have subscribed/)
})

it('simulates a campaign in worker threads', async () => {
  const dir = await createSimulationDir()
  expect(await tributary('simulate', dir, '--skip-alone')).toContain('8 virtual devices')
})

it('simulates a campaign when the sources are under node_modules, as after an installation from git', async () => {
  const dir = await createSimulationDir()
  const packageDir = path.join(home, 'node_modules', 'tributary')
  await mkdir(packageDir, { recursive: true })
  const name = await run('npm', ['pack', '--silent', checkoutFolder, `--pack-destination=${home}`])
  const tarball = path.join(home, name.trim())
  await run('tar', ['--extract', `--file=${tarball}`, `--directory=${packageDir}`, '--strip-components=1'])
  await symlink(path.join(checkoutFolder, 'node_modules'), path.join(packageDir, 'node_modules'))
  const launcher = path.join(packageDir, 'bin', 'tributary.mjs')
  const text = await run(process.execPath, [launcher, 'simulate', dir, '--skip-alone'], {
    timeoutMs: TIMEOUT_MS,
  })
  expect(text).toContain('8 virtual devices')
})

async function createSimulationDir(): Promise<string> {
  const dir = await mkdtemp(path.join(home, 'simulated-'))
  await chown(dir, NOBODY, NOBODY)
  await tributary('new', 'digits', dir)
  await shorten(dir)
  const fleet = { devices: 8, data: { file: 'test.csv', split: { type: 'Even' } } }
  await writeFile(path.join(dir, 'fleet.yaml'), JSON.stringify(fleet))
  return dir
}

/** Two rounds load every part that more would. */
async function shorten(folder: string): Promise<void> {
  const file = path.join(folder, 'manifests/federated-round.yaml')
  await writeFile(file, (await readFile(file, 'utf8')).replace(/^ {2}rounds: \d+/m, '  rounds: 2'))
}

async function tributary(...args: string[]): Promise<string> {
  return runAsUser(`${home}/installed/bin:${home}/bin:${SYSTEM_PATH}`, ['tributary', ...args])
}

async function runAsUser(searchPath: string, command: string[]): Promise<string> {
  const user = ['setpriv', `--reuid=${NOBODY}`, `--regid=${NOBODY}`, '--clear-groups']
  const bare = ['--ignore-environment', `HOME=${home}`, `PATH=${searchPath}`]
  return run('env', [...bare, ...user, ...command], { cwd: home, timeoutMs: TIMEOUT_MS })
}
